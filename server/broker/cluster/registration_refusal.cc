#include "server/broker/cluster/registration_refusal.h"

#include <fmt/format.h>

namespace muir::server {

std::string cause_of_refusal(wire::ErrorCode code, NodeId broker, std::string_view cluster_id) {
  switch (code) {
    case wire::ErrorCode::INCONSISTENT_CLUSTER_ID:
      return fmt::format(
          "the directories of this node have the cluster id {}, and the controller belongs to a different cluster. "
          "Check the addresses of the controllers, or format this node with the id of their cluster",
          cluster_id);
    case wire::ErrorCode::DUPLICATE_BROKER_REGISTRATION:
      return fmt::format(
          "another process is registered with node.id={}. If it has ended, its session expires after "
          "broker.session.timeout.ms. If it runs, stop it or give this node an id of its own",
          broker.value);
    case wire::ErrorCode::INVALID_REGISTRATION:
      return "a log directory has a reserved directory.id, or that of another directory, as after the copy of a disk. "
             "The log of the active controller has the details";
    case wire::ErrorCode::UNSUPPORTED_VERSION:
      return "this version does not support a feature level of the cluster";
    case wire::ErrorCode::CLUSTER_AUTHORIZATION_FAILED:
      return "the user of this node lacks CLUSTER_ACTION on the cluster. Add it to super.users of the controllers";
    case wire::ErrorCode::REQUEST_TIMED_OUT:
      return "no active controller has responded. Check that most controllers run and that this node can reach them";
    default:
      return "the log of the active controller has the details";
  }
}

std::string lost_registration_message(std::string_view role, NodeId node) {
  return fmt::format(
      "Shutting down because this process is no longer registered as {0} {1}: another process has registered with "
      "node.id={1}, or the {0} was unregistered. Start this node again only if no other node has its id",
      role, node.value);
}

}  // namespace muir::server
