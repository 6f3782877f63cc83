#pragma once

#include <cstdint>
#include <random>

namespace muir::server {

// Chooses the requests whose CPU time is measured, because reading a thread's clock takes several system calls for each
// request.  The first kExactPerPeriod requests of a period are measured.  Of the others one in kOneIn is measured, and
// counts kOneIn times.  The distances are random, so that no pattern of requests avoids the samples.
// Pure.
class CpuSampler {
 public:
  static constexpr int kExactPerPeriod = 4;
  static constexpr int kOneIn = 16;

  enum class Choice : std::uint8_t { skipped, exact, sample };

  explicit CpuSampler(std::uint32_t seed) : random_(seed), until_sample_(distance()) {}

  void begin_period() { exact_left_ = kExactPerPeriod; }

  Choice next() {
    if (exact_left_ > 0) {
      --exact_left_;
      return Choice::exact;
    }
    if (--until_sample_ > 0) return Choice::skipped;
    until_sample_ = distance();
    return Choice::sample;
  }

 private:
  int distance() { return 1 + static_cast<int>(random_() % (2 * kOneIn - 1)); }

  std::minstd_rand random_;
  int until_sample_;
  int exact_left_ = kExactPerPeriod;
};

}  // namespace muir::server
