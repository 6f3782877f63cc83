#pragma once

#include <map>
#include <memory>
#include <string>
#include <utility>

#include "server/proxy/upstream_dial.h"
#include "wire/base/uuid.h"

namespace muir::wire {
struct ProduceRequest;
}

namespace muir::server {

// Finds the brokers of the new cluster, which is Muir, for the requests that a client has sent to the old one.
// One call at a time.  Owner: a TurnedConnection.
class RequestRelay {
 public:
  // Brokers learn of a promotion at different times.
  static constexpr int kAttemptsMax = 50;
  static constexpr std::chrono::milliseconds kRetryPause{100};

  // `services` and `session` outlive this object.
  RequestRelay(Services& services, const Session& session, RoutePtr route)
      : services_(services), session_(session), route_(std::move(route)) {}

  // Returns the connection to `node`, or to any broker for kNoNode.  It stays open until cancel().
  Task<UpstreamDial::Connected> connect(NodeId node);
  Task<UpstreamDial::Connected> connect_to_coordinator(std::string_view group);
  std::shared_ptr<UpstreamConnection> any_broker() const;  // Null before connect(kNoNode), and after cancel().

  // Sends the records of a request with acks=0 to their leaders, at most once.  Changes the request.
  Task<NodeResult<>> produce(wire::ProduceRequest& request, std::int16_t version);

  // Makes the call in progress fail soon, and every later one.
  void cancel();

 private:
  struct RelayBroker {
    std::unique_ptr<UpstreamDial> dial;
    std::shared_ptr<UpstreamConnection> connection;
  };
  using TopicKey = std::pair<std::string, Uuid>;  // A request has one of the two.

  Task<NodeResult<UpstreamResponse>> send(NodeId node, MessagePair messages, std::int16_t version);
  Task<NodeResult<>> find_leaders(const wire::ProduceRequest& request);
  Task<NodeResult<>> produce_once(wire::ProduceRequest& request, std::int16_t version);

  Services& services_;
  const Session& session_;
  const RoutePtr route_;
  std::map<NodeId, RelayBroker> brokers_;
  std::map<TopicKey, std::map<std::int32_t, NodeId>> leaders_;
  bool is_cancelled_ = false;
};

}  // namespace muir::server
