#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <unordered_map>

#include "server/replica/partitions/hosted_replicas.h"

namespace muir::server {

// The sizes of the logs of one shard, summed by the prefix that a tenant would have: a name up to its second
// underscore. The sums do not depend on which tenants exist.  Only logs that have moved are measured again. Owner: the
// LogUsage.  update() is called on the shard of the logs.
class ShardLogSizes {
 public:
  struct Sizes {
    std::int64_t disk_bytes = 0;
    std::int64_t producers = 0;
    std::int64_t remote_bytes = 0;  // Counted by the leader only.
    std::int64_t remote_segments = 0;

    bool operator==(const Sizes&) const = default;
  };
  struct Sum {
    Sizes sizes;
    std::size_t logs = 0;
  };
  using Sums = std::map<std::string, Sum, std::less<>>;

  // `replicas` outlives this object.
  explicit ShardLogSizes(const ShardReplicas& replicas) : replicas_(&replicas) {}

  // Brings the sums up to date, and calls `visit` for each partition that it measures.
  using Visit = std::function<void(Partition&)>;
  Task<void> update(Visit visit);

  // Has only the prefixes with a log that is not empty.
  const Sums& sums() const { return sums_; }

 private:
  struct Measured {
    Sums::iterator sum;
    Sizes sizes;
  };

  void subtract(const PartitionKey& key);
  void subtract_removed();
  void add(Partition& partition);

  const ShardReplicas* replicas_;
  std::uint64_t seen_ = 0;  // ShardReplicas::moves() at the last update.
  Sums sums_;
  std::unordered_map<PartitionKey, Measured> measured_;
};

}  // namespace muir::server
