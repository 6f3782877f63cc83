#include "server/client/status/lag_ages.h"

#include <algorithm>
#include <array>

namespace muir::server::operations {
namespace {

constexpr std::array<std::int64_t, 14> kAgeSteps{15,   60,   120,    300,    600,    900,     1800,
                                                 3600, 7200, 21'600, 43'200, 86'400, 172'800, LagAges::kSecondsMax};
constexpr std::string_view kAgeIsUnknown = "A leader has not told the times of its records.";

bool has_age(std::int64_t position, std::int64_t end) { return position < end - 1; }

}  // namespace

void LagAges::add_reader(const Key& key, std::int64_t position, std::int64_t end) {
  if (!has_age(position, end)) return;
  Steps& steps = partitions_.try_emplace(key, Steps{position, end, {}}).first->second;
  steps.lowest_position = std::min(steps.lowest_position, position);
}

bool LagAges::is_pending(const Steps& steps) const {
  return !steps.has_failed && (steps.first_newer.empty() || has_age(steps.lowest_position, steps.first_newer.back()));
}

std::vector<LagAges::Key> LagAges::pending() const {
  std::vector<Key> keys;
  if (round_ == kAgeSteps.size() || round_seconds() > seconds_max_) return keys;
  for (const auto& [key, steps] : partitions_)
    if (is_pending(steps)) keys.push_back(key);
  return keys;
}

std::int64_t LagAges::round_seconds() const { return kAgeSteps.at(round_); }

void LagAges::take(const std::map<Key, std::int64_t>& offsets) {
  for (auto& [key, steps] : partitions_) {
    if (!is_pending(steps)) continue;
    const auto found = offsets.find(key);
    steps.has_failed = found == offsets.end();
    if (steps.has_failed) continue;
    // No offset after a round that has found one: the first record of this time is deleted, so all others are newer.
    const bool has_newer = !steps.first_newer.empty() && steps.first_newer.back() < steps.end;
    steps.first_newer.push_back(found->second >= 0 ? std::min(found->second, steps.end) : has_newer ? 0 : steps.end);
  }
  ++round_;
}

std::size_t LagAges::steps_passed(const Key& key, std::int64_t position, bool& is_unknown) const {
  const auto found = partitions_.find(key);
  if (found == partitions_.end() || !has_age(position, found->second.end)) return 0;
  const auto& offsets = found->second.first_newer;
  const auto first = std::ranges::find_if(offsets, [position](std::int64_t one) { return !has_age(position, one); });
  is_unknown = first == offsets.end() && found->second.has_failed;
  return static_cast<std::size_t>(first - offsets.begin());
}

Figure LagAges::seconds_of(const Key& key, std::int64_t position) const {
  bool is_unknown = false;
  const std::size_t passed = steps_passed(key, position, is_unknown);
  if (passed == 0) return Figure::exact_or_unknown(is_unknown ? -1 : 0, kAgeIsUnknown);
  return {kAgeSteps[passed - 1], Figure::State::at_least, "The age is rounded down to a step."};
}

Figure LagAges::offsets_older_than(const Key& key, std::int64_t position, std::int64_t seconds) const {
  bool is_unknown = false;
  const auto step = static_cast<std::size_t>(std::ranges::find(kAgeSteps, seconds) - kAgeSteps.begin());
  if (steps_passed(key, position, is_unknown) <= step)
    return Figure::exact_or_unknown(is_unknown ? -1 : 0, kAgeIsUnknown);
  return Figure::exact_or_unknown(partitions_.at(key).first_newer[step] - position, "");
}

}  // namespace muir::server::operations
