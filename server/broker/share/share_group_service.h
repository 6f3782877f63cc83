#pragma once

#include <cstdint>
#include <memory>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "server/coordinator/share_group/share_commands.h"
#include "server/metadata/publishing/metadata_subscriber.h"
#include "wire/base/task.h"
#include "wire/base/task_group.h"

namespace muir::server {

class GroupCoordinator;
class HostedReplicas;
class NodeDialer;
class ShareStateClient;
struct BrokerConfig;
struct EndOffsetCall;
template <class Call>
class BrokerCalls;

// Returns whether the cluster's share.version allows share groups.
bool has_share_groups(const MetadataImage& image);

// The progress of a share group in one partition.
struct SharePartitionOffset {
  Uuid topic_id;
  std::int32_t partition = 0;
  wire::ErrorCode error = wire::ErrorCode::NONE;  // Of the partition's leader.
  std::int64_t start_offset = -1;
  std::int32_t leader_epoch = 0;
  std::int64_t lag = -1;  // The records that are not finished; -1 if unknown.
};

// Carries out the commands of share groups.  Most need the group coordinator on this broker, and then the share
// coordinators of the group's partitions, on any broker.  They fail as CoordinatorHost::execute(), too.
//
// Commands may be called on any shard, and their arguments outlive them.  All other functions are called on the first
// shard.  Owner: the broker.
class ShareGroupService final : public MetadataSubscriber {
 public:
  // `dialer` belongs to the first shard.  The other arguments except `config` outlive the service.
  ShareGroupService(const BrokerConfig& config, HostedReplicas& replicas, GroupCoordinator& groups,
                    ShareStateClient& state, NodeDialer dialer);
  ~ShareGroupService();

  // Initializes new partitions in the background.  A later heartbeat assigns them.
  Task<ShareHeartbeatResult> heartbeat(const ShareHeartbeatCommand& command);
  Task<ShareGroupDescription> describe(std::string_view group_id);

  // Both return the commands for the partitions, with their results.
  Task<ShareStateChange> alter_offsets(std::string_view group_id, const ShareStartOffsets& offsets);
  Task<ShareStateChange> delete_offsets(std::string_view group_id, const std::set<Uuid>& topics);

  // Deletes a group of any type.  A share group is deleted after the state of its partitions.
  Task<wire::ErrorCode> delete_group(std::string_view group_id);

  // Adds the initialized partitions of a group, sorted by topic id.
  Task<wire::ErrorCode> list_partitions(std::string_view group_id, std::vector<SharePartitionOffset>& partitions);
  // Fills in the progress of partitions.  Any broker can do that.
  Task<void> read_offsets(std::string_view group_id, std::vector<SharePartitionOffset>& partitions);

  // Removes deleted topics from the groups' records, in the background.
  Task<void> apply(MetadataImagePtr image, const MetadataChanges& changes) override;

  // Fails the requests to other brokers, and begins no more background tasks.
  void stop();
  // Waits for the background tasks.  Called after the coordinators and the ShareStateClient have stopped.
  Task<void> close();

 private:
  template <class F>
  auto execute(std::string_view group_id, F decide);
  Task<void> start_initializing(std::vector<ShareStateCommand> commands);
  Task<void> initialize(std::vector<ShareStateCommand> commands);
  Task<wire::ErrorCode> complete(std::vector<ShareStateCommand>& commands);
  Task<void> forget_deleted_topics();
  Task<void> read_lag(SharePartitionOffset& partition, const ShareState& state);
  Task<void> read_end_offset(const MetadataImage& image, Uuid topic_id, EndOffsetCall& end);

  const NodeId self_;
  const std::string listener_;
  HostedReplicas& replicas_;
  GroupCoordinator& groups_;
  ShareStateClient& state_;
  // These are used on the first shard.
  const std::unique_ptr<BrokerCalls<EndOffsetCall>> leaders_;
  TaskGroup background_;
  std::set<Uuid> deleted_topics_;  // The groups have not yet been told of them.
  bool is_forgetting_ = false;
  bool is_stopped_ = false;
};

}  // namespace muir::server
