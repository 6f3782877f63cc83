#pragma once

#include <cstdint>
#include <memory>
#include <string_view>

#include "server/coordinator/group/group_cluster.h"
#include "server/coordinator/group/group_timers.h"
#include "server/coordinator/machine/effects.h"
#include "server/coordinator/streams_group/group.h"
#include "server/coordinator/streams_group/reply.h"
#include "wire/schema/streams_group_heartbeat_request.h"
#include "wire/schema/streams_group_heartbeat_response.h"

namespace muir::server::streams {

// A heartbeat that has passed check_size() and check_heartbeat().
struct HeartbeatCommand {
  const wire::StreamsGroupHeartbeatRequest& request;
  std::int16_t version = 0;
  std::string_view client_id, client_host;
};

struct HeartbeatReply {
  wire::StreamsGroupHeartbeatResponse response;
  KeptTexts keep;
  // Set if internal topics are missing.  The handler creates them, because that needs the client's rights.
  std::shared_ptr<const ConfiguredTopology> incomplete;
  std::string creation_errors;  // If not empty, the last attempt has failed and it is too early for another.
};

// The timers of a group.
inline GroupTimers::Key session_timer(std::string_view group_id, std::string_view member_id) {
  return {GroupTimers::Kind::heartbeat, std::string(group_id), std::string(member_id)};
}
inline GroupTimers::Key revocation_timer(std::string_view group_id, std::string_view member_id) {
  return {GroupTimers::Kind::sync, std::string(group_id), std::string(member_id)};
}
inline GroupTimers::Key initial_delay_timer(std::string_view group_id) {
  return {GroupTimers::Kind::join, std::string(group_id), {}};
}

// The arguments of a command on one group.  It changes only the transient state of `group`.
struct GroupContext {
  std::string_view group_id;
  Group& group;
  const GroupCluster& cluster;
  GroupTimers& timers;
  Moment now;
  Effects& effects;
};

// Decides about a heartbeat of any epoch.  After a refusal the caller discards the records and the reply.
MaybeRefusal decide_heartbeat(const GroupContext& context, const HeartbeatCommand& command, HeartbeatReply& reply);

// Removes a member, and increments the group epoch.
void remove_member(const GroupContext& context, std::string_view member_id);

// Computes the target assignment that has waited for the end of the initial rebalance delay.
void end_initial_delay(const GroupContext& context);

}  // namespace muir::server::streams
