#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <unordered_map>
#include <unordered_set>
#include <vector>

#include "server/replica/cleaning/due_partitions.h"
#include "server/replica/partitions/hosted_replicas.h"

namespace muir::server {

// The sizes of the logs of one shard, summed by the prefix that a tenant would have: a name up to its second
// underscore. The sums do not depend on which tenants exist.  Only logs that have moved are measured again.  What the
// operator or a failure causes is left out (ADR 138).
// Owner: the LogUsage.  Its functions are called on the shard of the logs.
class ShardLogSizes {
 public:
  struct Sizes {
    Sizes& add(const Sizes& other, std::int64_t factor = 1);
    bool operator==(const Sizes&) const = default;

    std::int64_t disk_bytes = 0;     // Counts only in-sync replicas that no reassignment is adding.
    std::int64_t surplus_bytes = 0;  // The part of it that is deleted, or beyond retention.bytes.
    std::int64_t waiting_bytes = 0;  // Another part, which is past local retention and waits for its upload.
    std::int64_t producers = 0;
    std::int64_t remote_bytes = 0;  // Counted by the leader only, like the next one.
    std::int64_t unsent_bytes = 0;  // The waiting bytes that will add to it.
    std::int64_t remote_segments = 0;
  };
  struct Sum {
    Sizes sizes;
    std::size_t logs = 0;
    std::unordered_set<PartitionKey> with_producers;
  };
  using Sums = std::map<std::string, Sum, std::less<>>;

  // `replicas` outlives this object.  What the broker `self` takes over from another counts after `hand_over_time`.
  ShardLogSizes(ShardReplicas& replicas, NodeId self, std::chrono::milliseconds hand_over_time)
      : replicas_(&replicas), self_(self), hand_over_time_(hand_over_time), due_(replicas) {}

  // Brings the sums up to date.  Before it measures a partition it calls `visit`, which may return the argument for a
  // PartitionUpkeep::trim().  Those run one at a time, and it waits for them only for a moment.
  static constexpr std::uint64_t kOnlyLocateStart = 0;  // In place of that argument: the files stay as they are.
  using Visit = std::function<std::optional<std::uint64_t>(Partition&)>;
  Task<void> update(Visit visit);

  // Has only the prefixes with a log that is not empty.
  const Sums& sums() const { return sums_; }

  // Calls `visit` for the partitions of a prefix that had producers at the last update.
  Task<void> visit_producers(std::string_view prefix, const std::function<void(Partition&)>& visit);

 private:
  struct Measured {
    Sums::iterator sum;  // Valid unless `sizes` is empty.
    Sizes sizes;
    bool is_adding = false;
    bool is_leader = false;
    std::int64_t disk_counts_from_ms = 0;
    std::int64_t remote_counts_from_ms = 0;
  };
  class Trims;

  void subtract(const PartitionKey& key, Measured& measured);
  void subtract_removed();
  void measure(Partition& partition, std::int64_t now_ms, bool is_trimmed);
  Measured& follow_role(const Partition& partition, std::int64_t now_ms);

  ShardReplicas* replicas_;
  NodeId self_;
  std::chrono::milliseconds hand_over_time_;
  DuePartitions due_;
  std::shared_ptr<Trims> trims_;
  std::uint64_t seen_ = 0;  // ShardReplicas::moves() at the last update.
  bool has_updated_ = false;
  Sums sums_;
  std::unordered_map<PartitionKey, Measured> measured_;
};

}  // namespace muir::server
