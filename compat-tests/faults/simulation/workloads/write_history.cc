#include "compat-tests/faults/simulation/workloads/write_history.h"

#include <fmt/format.h>

namespace muir::simulation {

std::int64_t WriteHistory::begin(const std::string& key) {
  writes_[key].try_emplace(++time_);
  return time_;
}

void WriteHistory::acknowledge(const std::string& key, std::int64_t value, bool may_repeat) {
  writes_[key][value] = {++time_, may_repeat};
  ++acknowledged_;
}

std::string WriteHistory::problem_of_read(const std::string& key, std::int64_t value, std::int64_t time) {
  const auto& writes = writes_[key];
  std::int64_t ended_at = 0;
  if (value != kAbsent) {
    const auto found = writes.find(value);
    if (found == writes.end()) return fmt::format("{} is {}, which was rejected or not written to it", key, value);
    ended_at = found->second.may_repeat ? kEndOfTime : found->second.acknowledged_at;
  }
  for (auto later = writes.upper_bound(ended_at); later != writes.end(); ++later) {
    if (later->second.acknowledged_at < time)
      return fmt::format("{} is {}, but {} was acknowledged later", key, value, later->first);
  }
  return {};
}

}  // namespace muir::simulation
