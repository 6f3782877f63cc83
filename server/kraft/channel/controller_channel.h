#pragma once

#include <memory>
#include <optional>
#include <utility>

#include "server/kraft/channel/pending_requests.h"
#include "server/kraft/channel/remote_controller.h"
#include "server/kraft/controller/controller_apis.h"
#include "server/kraft/controller/controller_service.h"

namespace muir::server {

// The result of a request to the controller, without its response.
struct ControllerReply {
  std::shared_ptr<const void> memory;  // The response's strings are views of it.
  std::optional<Offset> end;           // That of Committed; absent if the controller is in another process.
};

// A request that the controller decides about and the place for its response, without their types: for the controller
// in this process, and for one on another node.
struct ControllerMessages {
  // Both outlive this object.
  template <class Request>
  ControllerMessages(const Request& request, ControllerResponse<Request>& response)
      : here(request, response), elsewhere(request, response) {}

  DecisionToMake here;
  MessagePair elsewhere;
};

// How the rest of a node reaches the active controller: directly if it is in this process, otherwise by a connection.
// Used on every data shard.
class ControllerChannel {
 public:
  // `local` is null if this process is no controller.  Both outlive this object.
  ControllerChannel(ControllerService* local, RemoteController& remote) : local_(local), remote_(remote) {}

  // Whether another node leads the metadata quorum, or may do so soon.
  bool is_leader_elsewhere() const { return remote_.is_elsewhere(); }

  // For what only a controller on another node is asked.
  RemoteController& remote() const { return remote_; }

  // Passes on a client's request that the leader of the quorum serves, and not the controller.
  Task<Result<ResponseFrame>> pass_on(MessagePair messages, std::int16_t version, RemoteController::Client client) {
    return remote_.forward(messages, version, client);
  }

  // Sends a request of this node itself, in its newest version.  Returns when the decision is committed.
  Task<Result<ControllerReply>> send(ControllerMessages messages, ControllerRequest surroundings = {});

  // Passes on a client's request.  `surroundings` has the version and the principal.
  Task<Result<ControllerReply>> forward(ControllerMessages messages, ControllerRequest surroundings,
                                        RemoteController::Client client);

  // Asks only the controller in this process.  Fails with not_leader if it is not active.
  Task<Result<ControllerReply>> decide(ControllerMessages messages, ControllerRequest surroundings);

  // Returns the calls of send() that may create topics or settings.
  PendingRequests& creations() { return creations_; }

 private:
  Task<Result<ControllerReply>> send_to_leader(ControllerMessages messages, ControllerRequest surroundings);
  bool is_elsewhere(const Error& error) const;

  ControllerService* const local_;
  RemoteController& remote_;
  PendingRequests creations_;
};

}  // namespace muir::server
