#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <utility>

#include "server/client/connection/cluster_layout.h"

namespace muir::server::doctor {

// A summary of the records that a read_committed consumer gets from a replica.
struct ReplicaDigest {
  std::int64_t records = 0;
  std::uint64_t checksum = 0;

  auto operator<=>(const ReplicaDigest&) const = default;
};

// Reads one replica, which may be a follower.  Calls block.  Lives no longer than its connection.
class ReplicaReader {
 public:
  ReplicaReader(operations::ClusterConnection& cluster, std::string address, operations::PartitionKey partition)
      : cluster_(cluster), address_(std::move(address)), partition_(std::move(partition)) {}

  // Returns the first offset, or with `is_tiered` the first on the broker's disk.
  operations::OperationResult<std::int64_t> start_offset(bool is_tiered);
  // Returns the last stable offset that the replica knows.  `start` is an offset that it has.
  operations::OperationResult<std::int64_t> stable_offset(std::int64_t start);

  // Summarizes the records in [begin, end).  Replicas compact at different times, so with `is_compacted` only the last
  // value of each key counts.  `on_bytes` gets the size of each response.
  operations::OperationResult<ReplicaDigest> digest(std::int64_t begin, std::int64_t end, bool is_compacted,
                                                    const std::function<void(std::size_t)>& on_bytes);

 private:
  operations::ClusterConnection& cluster_;
  std::string address_;
  operations::PartitionKey partition_;
};

}  // namespace muir::server::doctor
