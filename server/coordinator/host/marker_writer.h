#pragma once

#include <chrono>
#include <vector>

#include "server/coordinator/host/group_coordinator.h"
#include "server/coordinator/host/transaction_marker.h"
#include "server/replica/partitions/hosted_replicas.h"

namespace muir::server {

// One marker for one partition, and then the result of writing it.
struct MarkerWrite {
  TransactionMarker marker;
  PartitionKey key;
  bool is_offsets_topic = false;
  wire::ErrorCode error = wire::ErrorCode::NONE;
  bool needs_open_transaction = false;  // Without one, nothing is written.
};

// Writes markers to the partitions that this broker leads.  Those of __consumer_offsets go through the group
// coordinator, which commits or drops the pending offsets.  May be used on any shard.
class MarkerWriter {
 public:
  // `replicas` and `groups` outlive this object.
  MarkerWriter(HostedReplicas& replicas, GroupCoordinator& groups, std::chrono::milliseconds timeout)
      : replicas_(replicas), groups_(groups), timeout_(timeout) {}

  // Writes all markers at once, and returns when each is committed or has an error.
  Task<void> write(std::vector<MarkerWrite*> writes) const;

 private:
  Task<void> write_one(MarkerWrite& write) const;
  Task<wire::ErrorCode> write_at_home(const MarkerWrite& write) const;

  HostedReplicas& replicas_;
  GroupCoordinator& groups_;
  const std::chrono::milliseconds timeout_;
};

}  // namespace muir::server
