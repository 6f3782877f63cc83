#pragma once

#include <chrono>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "server/client/connection/broker_client.h"
#include "server/client/connection/cluster_connection.h"
#include "wire/schema/join_group_response.h"
#include "wire/schema/offset_commit_request.h"
#include "wire/schema/sync_group_request.h"

namespace muir::server {

// A member of a classic consumer group that consumes one topic.  Uses the `range` assignor, the default of Java and C
// clients, so that it can share the topic with them.  Blocking; one thread, which must call poll() every few seconds.
class GroupMember {
 public:
  GroupMember(std::string bootstrap_servers, const Dialer& dialer, std::string group, std::string topic)
      : cluster_(std::move(bootstrap_servers), dialer, {.timeout = BrokerClient::kTimeout}),
        group_(std::move(group)),
        topic_(std::move(topic)) {}

  // Joins the group if this is not a member, else sends a heartbeat if one is due.  After a join, returns the
  // partitions of the topic that are now assigned to this member.
  ClientResult<std::optional<std::vector<std::int32_t>>> poll();

  // Returns whether the group rebalances.  The caller must then commit its offsets before the next poll().
  bool is_rebalancing() const { return !is_joined_; }

  // Returns the committed offsets of `partitions`, without those that have none.
  ClientResult<std::map<std::int32_t, std::int64_t>> committed(const std::vector<std::int32_t>& partitions);

  // Commits the offset of the next record to read, by partition.  Returns false if the group rejects the offsets
  // because it rebalances: the next owner of the partitions then reads the last records again.
  ClientResult<bool> commit(const std::map<std::int32_t, std::int64_t>& offsets);

  void leave();

 private:
  ClientResult<BrokerClient*> coordinator();
  // Returns null if another attempt may succeed; `why_not` then has the reason.
  ClientResult<BrokerClient*> find_coordinator(std::string& why_not);
  ClientResult<std::vector<std::int32_t>> join();

  // Sends one JoinGroup and one SyncGroup request.  Returns nullopt if the member must try again.
  ClientResult<std::optional<std::vector<std::int32_t>>> try_to_join();
  ClientResult<std::vector<wire::SyncGroupRequest::SyncGroupRequestAssignment>> assign(
      const wire::JoinGroupResponse& joined);
  ClientResult<std::optional<std::vector<std::int32_t>>> sync(const wire::JoinGroupResponse& joined);
  ClientResult<> send_heartbeat();
  ClientResult<wire::ErrorCode> send_commit(const wire::OffsetCommitRequest& request);

  // Prepares another attempt to join after a connection failure.  Fails after join_deadline_.
  ClientResult<std::optional<std::vector<std::int32_t>>> join_again(const ClientError& error);

  // Prepares another attempt after a retriable error, such as NOT_COORDINATOR.  Fails for any other error.
  ClientResult<> recover(std::string_view request, wire::ErrorCode error);

  operations::ClusterConnection cluster_;
  std::string group_;
  std::string topic_;
  std::string member_id_;
  std::int32_t generation_ = -1;
  bool is_joined_ = false;
  std::chrono::steady_clock::time_point last_heartbeat_{};
  std::chrono::steady_clock::time_point join_deadline_{};
  BrokerClient* coordinator_ = nullptr;  // A connection of cluster_, or null if the coordinator is unknown.
  std::vector<OwnedBytes> assignments_;  // The SyncGroup request has views of them.
};

}  // namespace muir::server
