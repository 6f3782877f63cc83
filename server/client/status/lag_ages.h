#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "server/client/status/figure.h"

namespace muir::server::operations {

// Finds the age of the oldest record that a group has not read, from the offsets that ListOffsets returns for a few
// times.  That needs no Read permission, and one round of requests serves all groups.  The age is rounded down to a
// step.  A single offset has no age, because it may be the marker of a transaction.  No I/O.
class LagAges {
 public:
  using Key = std::pair<std::string, std::int32_t>;  // The topic and the partition.

  // Older records may be in the tiered store, where a search costs requests.  So repeated calls stop here.
  static constexpr std::int64_t kRoutineSecondsMax = 3600;
  static constexpr std::int64_t kSecondsMax = std::int64_t{7} * 86'400;

  explicit LagAges(std::int64_t seconds_max = kRoutineSecondsMax) : seconds_max_(seconds_max) {}

  // Call it for each group and partition before the first round.  `position` is the first unread offset.
  void add_reader(const Key& key, std::int64_t position, std::int64_t end);

  // The partitions of the next round, which needs their first offset that is at most round_seconds() old.  None: done.
  std::vector<Key> pending() const;
  std::int64_t round_seconds() const;
  // Ends the round.  -1 means that a partition has no such offset.  One that is missing has failed.
  void take(const std::map<Key, std::int64_t>& offsets);

  Figure seconds_of(const Key& key, std::int64_t position) const;
  // Returns how many offsets from `position` on are older than `seconds`, which is one of the steps.
  Figure offsets_older_than(const Key& key, std::int64_t position, std::int64_t seconds) const;

 private:
  struct Steps {
    std::int64_t lowest_position = 0;
    std::int64_t end = 0;
    std::vector<std::int64_t> first_newer;  // For each step so far.
    bool has_failed = false;
  };

  bool is_pending(const Steps& steps) const;
  // Returns how many steps the record at `position` is older than, and sets whether the next one is unknown.
  std::size_t steps_passed(const Key& key, std::int64_t position, bool& is_unknown) const;

  std::int64_t seconds_max_;
  std::size_t round_ = 0;
  std::map<Key, Steps> partitions_;
};

}  // namespace muir::server::operations
