// cluster_simulation FIRST [LAST]: whole clusters live through faults, one for each seed.  Prints what is wrong, and
// fails. With one seed it logs what the nodes log.
#include <atomic>
#include <charconv>
#include <cstdio>
#include <cstring>
#include <string>
#include <thread>
#include <vector>

#include "compat-tests/faults/simulation/cluster.h"
#include "server/runtime/loggers.h"

namespace muir::simulation {
namespace {

constexpr milliseconds kFaults{15'000};
constexpr std::uint64_t kSeedsPerReport = 1000;

std::uint64_t number(const char* text) {
  std::uint64_t value = 0;
  std::from_chars(text, text + std::strlen(text), value);
  return value;
}

bool run(std::uint64_t seed, bool is_verbose) {
  Cluster cluster(seed);
  const std::string wrong = cluster.live_through_faults(kFaults);
  if (is_verbose || !wrong.empty())
    std::printf("seed %llu: %s (%s)\n", static_cast<unsigned long long>(seed), wrong.empty() ? "right" : wrong.c_str(),
                cluster.summary().c_str());
  std::fflush(stdout);
  return wrong.empty();
}

int run_all(std::uint64_t first, std::uint64_t last) {
  std::atomic<std::uint64_t> next{first};
  std::atomic<int> wrong{0};
  const auto work = [&] {
    for (std::uint64_t seed = next++; seed <= last && wrong < 10; seed = next++) {
      if (!run(seed, false)) ++wrong;
      if (seed % kSeedsPerReport == 0) std::fprintf(stderr, "seed %llu\n", static_cast<unsigned long long>(seed));
    }
  };
  std::vector<std::thread> threads;
  threads.reserve(std::thread::hardware_concurrency());
  for (unsigned i = 0; i < std::thread::hardware_concurrency(); ++i) threads.emplace_back(work);
  for (std::thread& thread : threads) thread.join();
  std::printf("%d of %llu seeds are wrong\n", wrong.load(), static_cast<unsigned long long>(last) - first + 1);
  return wrong == 0 ? 0 : 1;
}

}  // namespace
}  // namespace muir::simulation

int main(int argc, char** argv) {
  using namespace muir;
  if (argc < 2) return std::fprintf(stderr, "usage: cluster_simulation FIRST [LAST]\n"), 2;
  const std::uint64_t first = simulation::number(argv[1]);
  if (argc == 2) return simulation::run(first, true) ? 0 : 1;
  server::set_logger_level(server::kRootLogger, server::LogLevel::kFatal);
  return simulation::run_all(first, simulation::number(argv[2]));
}
