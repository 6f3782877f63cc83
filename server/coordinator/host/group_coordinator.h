#pragma once

#include <atomic>
#include <memory>
#include <mutex>

#include "server/config/broker_config.h"
#include "server/coordinator/group/group_cluster.h"
#include "server/coordinator/group/group_machine.h"
#include "server/coordinator/host/coordinator_host.h"
#include "server/metadata/state/internal_topics.h"

namespace muir::server {

// The group coordinator of this broker.  It manages groups and their committed offsets, in __consumer_offsets.
class GroupCoordinator final : public CoordinatorHost<GroupMachine> {
 public:
  struct Settings {
    GroupSettings groups;
    LogWrites writes;
    std::int32_t num_partitions = 50;  // offsets.topic.num.partitions

    static Settings from(const BrokerConfig& config);
  };

  // `replicas` and `cluster` outlive this.
  GroupCoordinator(HostedReplicas& replicas, NodeId node_id, Settings settings, const GroupCluster& cluster);

  const GroupSettings& settings() const { return settings_; }
  const GroupCluster& cluster() const { return cluster_; }

  // Fails as execute().  Stable offsets wait for the commit of all records; others are served as by read().
  Task<Outcome<FetchedOffsets>> fetch_offsets(const OffsetFetchCommand& command);

  // Commits or drops the pending offsets of a transaction in one partition of __consumer_offsets.  Called on the shard
  // of that partition.  Fails as execute().
  Task<wire::ErrorCode> end_transaction(PartitionKey key, TransactionMarker marker);

  // Returns the id that a producer has in __consumer_offsets.  Tenants that links have imported can have equal producer
  // ids, so theirs are combined with a secret of the tenant.
  ProducerId stored_producer_id(std::string_view transactional_id, ProducerId id) const;

  // Returns the error for a heartbeat.  A member whose group a link may have missed is told to join again, until an
  // hour after the last link is deleted, or until a restart after that deletion.
  wire::ErrorCode heartbeat_error(wire::ErrorCode error, std::string_view group_id, std::int32_t member_epoch,
                                  bool is_of_tenant) const;

  // Returns an image that is at least as new as that of every shard.
  MetadataImagePtr newest_image() const;

  // Also hides the offsets of deleted topics.  Their tombstones are written in the background.
  Task<void> apply(MetadataImagePtr image, const MetadataChanges& changes) override;

 private:
  std::unique_ptr<GroupMachine> make_machine() const;
  Uuid topic_id_of(std::string_view name) const;

  const GroupSettings settings_;
  const GroupCluster& cluster_;
  mutable std::mutex image_mutex_;
  MetadataImagePtr image_ = std::make_shared<const MetadataImage>();  // Of the last call of apply().
  std::atomic<std::int64_t> image_offset_{kNoOffset.value};           // Its last_offset.
  std::atomic<Instant> rejoin_until_{Instant::min()};                 // See heartbeat_error().
  std::atomic<bool> has_had_link_of_tenants_{false};
};

}  // namespace muir::server
