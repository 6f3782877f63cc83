#pragma once

#include <cstdint>

namespace muir::server::operations {

// A sum of sizes or lags.  A negative term is unknown, as in Kafka's protocol.
class PartialSum {
 public:
  void add(std::int64_t term) {
    (term < 0 ? has_unknown_ : has_known_) = true;
    if (term > 0) sum_ += static_cast<std::uint64_t>(term);
  }

  // Returns the sum of the known terms, or -1 if there are none.
  std::int64_t value() const { return has_known_ ? static_cast<std::int64_t>(sum_) : -1; }
  bool is_partial() const { return has_unknown_; }

 private:
  std::uint64_t sum_ = 0;
  bool has_known_ = false;
  bool has_unknown_ = false;
};

}  // namespace muir::server::operations
