#include "server/coordinator/share_state/share_state_command.h"

namespace muir::server {

std::string_view share_error_message(wire::ErrorCode error) {
  using enum wire::ErrorCode;
  switch (error) {
    case UNKNOWN_SERVER_ERROR:
      return "The server experienced an unexpected error when processing the request.";
    case UNKNOWN_TOPIC_OR_PARTITION:
      return "This server does not host this topic-partition.";
    case LEADER_NOT_AVAILABLE:
      return "There is no leader for this topic-partition as we are in the middle of a leadership election.";
    case NETWORK_EXCEPTION:
      return "The server disconnected before a response was received.";
    case COORDINATOR_LOAD_IN_PROGRESS:
      return "The coordinator is loading and hence can't process requests.";
    case COORDINATOR_NOT_AVAILABLE:
      return "The coordinator is not available.";
    case NOT_COORDINATOR:
      return "This is not the correct coordinator.";
    case INVALID_GROUP_ID:
      return "The group id is invalid.";
    case TOPIC_AUTHORIZATION_FAILED:
      return "Topic authorization failed.";
    case GROUP_AUTHORIZATION_FAILED:
      return "Group authorization failed.";
    case CLUSTER_AUTHORIZATION_FAILED:
      return "Cluster authorization failed.";
    case UNSUPPORTED_VERSION:
      return "The version of API is not supported.";
    case NON_EMPTY_GROUP:
      return "The group is not empty.";
    case FENCED_LEADER_EPOCH:
      return "The leader epoch in the request is older than the epoch on the broker.";
    case FENCED_STATE_EPOCH:
      return "The coordinator rejected the request because the state epoch did not match.";
    default:
      return wire::name(error);
  }
}

}  // namespace muir::server
