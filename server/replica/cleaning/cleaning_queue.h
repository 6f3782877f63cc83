#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <unordered_map>
#include <utility>

#include "server/replica/directories/topic_id_partition.h"
#include "server/tenancy/quota/cleaner_turns.h"

namespace muir::server {

// The logs that were worth cleaning when they were last examined.  Choosing one does not visit the others.
// Owner: the LogCleaner; used on its shard.
class CleaningQueue {
 public:
  struct Entry {
    std::string tenant;  // Empty for the operator.
    std::string topic;
    double dirty_ratio = 0;
    std::optional<std::int64_t> overdue_since_ms;  // By max.compaction.lag.ms.
  };

  // Replaces an earlier entry of the log.
  void add(const PartitionKey& key, Entry entry);
  void remove(const PartitionKey& key);

  // Returns the filthiest log of the tenant whose turn it is, or nothing if no tenant with a log may have a turn.
  std::optional<PartitionKey> next(const CleanerTurns& turns, Instant now) const;

  // Returns for how long the most overdue log has been overdue, or 0.
  std::int64_t delay_ms_max(std::int64_t wall_ms) const { return overdue_.empty() ? 0 : wall_ms - *overdue_.begin(); }
  bool empty() const { return entries_.empty(); }

 private:
  std::unordered_map<PartitionKey, Entry> entries_;
  std::map<std::string, std::set<std::pair<double, PartitionKey>>> by_tenant_;  // By the negated ratio; no empty sets.
  std::multiset<std::int64_t> overdue_;
};

}  // namespace muir::server
