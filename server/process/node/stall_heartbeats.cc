#include "server/process/node/stall_heartbeats.h"

#include <fmt/format.h>

#include "wire/schema/broker_heartbeat_request.h"
#include "wire/schema/broker_heartbeat_response.h"

namespace muir::server {
namespace {

// The other pool may be waiting for the disk.
NodeDialer heartbeat_dialer_of(SharedServer& shared) {
  NodeDialer::Settings settings;
  settings.client_id = fmt::format("broker-{}-stalled", shared.config->node_id.value);
  settings.setup_timeout = shared.config->broker_session_timeout_ms / 2;
  settings.login_timeout = settings.setup_timeout;
  return {shared.listener_shard, &shared.login_pool, shared.controller_security, std::move(settings)};
}

}  // namespace

StallHeartbeats::StallHeartbeats(SharedServer& shared, ControllerChannel& controller)
    : shared_(shared), channel_(controller), clients_(heartbeat_dialer_of(shared)) {}

void StallHeartbeats::send(const MetadataImage& image, std::int64_t broker_epoch, bool wants_fence) {
  const Heartbeat heartbeat{broker_epoch, image.last_offset, wants_fence};
  const ActiveController::Leader active = shared_.active_controller.get();
  if (active.id != kNoNode) begin(active.id, {active.host, active.port}, heartbeat);
  const std::vector<std::string>& names = shared_.config->controller_listener_names;
  for (const auto& [id, controller] : image.cluster.controllers()) {
    for (const NodeEndpoint& endpoint : controller->listeners) {
      if (id != active.id && !names.empty() && endpoint.name == names.front())
        begin(id, {endpoint.host, endpoint.port}, heartbeat);
    }
  }
}

void StallHeartbeats::begin(NodeId controller, const NodeAddress& address, const Heartbeat& heartbeat) {
  if (waiting_for_.insert(controller).second) sending_.spawn("heartbeat", send_to(controller, address, heartbeat));
}

// The result does not matter: the StallWatch repeats the heartbeat for as long as it is needed.
Task<void> StallHeartbeats::send_to(NodeId controller, NodeAddress address, Heartbeat heartbeat) {
  wire::BrokerHeartbeatRequest request;
  request.broker_id = shared_.config->node_id.value;
  request.broker_epoch = heartbeat.broker_epoch;
  request.current_metadata_offset = heartbeat.metadata_offset.value;
  request.want_fence = heartbeat.wants_fence;
  wire::BrokerHeartbeatResponse response;
  const ControllerMessages messages(request, response);
  if (controller == shared_.config->node_id) {
    ControllerRequest surroundings;
    surroundings.api_version = wire::BrokerHeartbeatRequest::kVersions.max;
    static_cast<void>(co_await channel_.decide(messages, surroundings));
  } else if (!address.host.empty()) {
    const auto timeout = shared_.config->broker_session_timeout_ms / 2;
    static_cast<void>(co_await clients_.of(address).exchange(messages.elsewhere, timeout));
  }
  waiting_for_.erase(controller);
}

Task<void> StallHeartbeats::close() {
  clients_.close();
  co_await sending_.close();
}

}  // namespace muir::server
