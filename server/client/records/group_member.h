#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "server/client/connection/broker_client.h"
#include "server/client/connection/cluster_connection.h"
#include "server/client/records/range_assignment.h"
#include "wire/schema/join_group_response.h"
#include "wire/schema/offset_commit_request.h"
#include "wire/schema/sync_group_request.h"

namespace muir::server {

// A member of a classic consumer group.  Uses the `range` assignor, the default of Java and C
// clients, so that it can share topics with them.  Blocking; one thread, which must call poll() every few seconds.
class GroupMember {
 public:
  using OffsetsByTopic = std::map<std::string, std::map<std::int32_t, std::int64_t>>;

  // `on_problem` gets the reason if the search for the coordinator takes more than a second.
  GroupMember(std::string bootstrap_servers, const Dialer& dialer, std::string group, std::vector<std::string> topics,
              std::function<void(const std::string&)> on_problem)
      : cluster_(std::move(bootstrap_servers), dialer, {.timeout = BrokerClient::kTimeout}),
        group_(std::move(group)),
        topics_(std::move(topics)),
        on_problem_(std::move(on_problem)) {}

  // Joins the group if this is not a member, else sends a heartbeat if one is due.  After a join, returns the
  // partitions that are now assigned to this member.
  ClientResult<std::optional<TopicPartitions>> poll();

  // Returns whether the group rebalances.  The caller must then commit its offsets before the next poll().
  bool is_rebalancing() const { return !is_joined_; }

  // Returns the committed offsets of `partitions`, without those that have none.
  ClientResult<std::map<std::int32_t, std::int64_t>> committed(const std::string& topic_name,
                                                               const std::vector<std::int32_t>& partitions);

  // Commits the offset of the next record to read, by partition.  Returns false if the group rejects the offsets
  // because it rebalances: the next owner of the partitions then reads the last records again.
  ClientResult<bool> commit(const OffsetsByTopic& offsets);

  void leave();

 private:
  ClientResult<BrokerClient*> coordinator();
  // Returns null if another attempt may succeed; `why_not` then has the reason.
  ClientResult<BrokerClient*> find_coordinator(std::string& why_not);
  ClientResult<TopicPartitions> join();

  // Sends one JoinGroup and one SyncGroup request.  Returns nullopt if the member must try again.
  ClientResult<std::optional<TopicPartitions>> try_to_join();
  ClientResult<std::vector<wire::SyncGroupRequest::SyncGroupRequestAssignment>> assign(
      const wire::JoinGroupResponse& joined);
  ClientResult<std::optional<TopicPartitions>> sync(const wire::JoinGroupResponse& joined);
  ClientResult<> send_heartbeat();
  ClientResult<wire::ErrorCode> send_commit(const wire::OffsetCommitRequest& request);

  // Prepares another attempt to join after a connection failure.  Fails after join_deadline_.
  ClientResult<std::optional<TopicPartitions>> join_again(const ClientError& error);

  // Prepares another attempt after a retriable error, such as NOT_COORDINATOR.  Fails for any other error.
  ClientResult<> recover(std::string_view request, wire::ErrorCode error);

  operations::ClusterConnection cluster_;
  std::string group_;
  std::vector<std::string> topics_;
  std::function<void(const std::string&)> on_problem_;
  std::string member_id_;
  std::int32_t generation_ = -1;
  bool is_joined_ = false;
  std::chrono::steady_clock::time_point last_heartbeat_{};
  std::chrono::steady_clock::time_point join_deadline_{};
  BrokerClient* coordinator_ = nullptr;  // A connection of cluster_, or null if the coordinator is unknown.
  std::vector<OwnedBytes> assignments_;  // The SyncGroup request has views of them.
};

}  // namespace muir::server
