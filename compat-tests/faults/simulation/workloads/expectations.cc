#include "compat-tests/faults/simulation/workloads/expectations.h"

#include <algorithm>
#include <thread>

namespace muir::simulation {

bool judge_error(ClusterClient& client, std::string_view request, ErrorCode error, ExpectedErrors expected) {
  if (error == ErrorCode::NONE) return true;
  const std::string event = fmt::format("Failed {} error={}", request, wire::name(error));
  note(event);
  if (is_caused_by_faults(error)) {
    client.back_off();
  } else if (std::ranges::count(expected, error) == 0) {
    violation("unexpected error", event);
  }
  return false;
}

void expect_eventually(std::string_view rule, const std::function<std::string()>& find_problem) {
  const auto deadline = std::chrono::steady_clock::now() + 60s;
  for (std::string problem = find_problem(); !problem.empty(); problem = find_problem()) {
    if (std::chrono::steady_clock::now() > deadline) violation(rule, problem);
    std::this_thread::sleep_for(250ms);
  }
}

}  // namespace muir::simulation
