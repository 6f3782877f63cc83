#include "server/kraft/quorum/network/node_quorum_network.h"

#include <algorithm>

#include "server/config/broker_config.h"
#include "server/kraft/quorum/network/quorum_messages.h"
#include "server/kraft/quorum/network/transfer_watch.h"
#include "server/runtime/log.h"
#include "server/transport/connecting.h"
#include "server/transport/refusal.h"

namespace muir::server {

NodeQuorumNetwork::Settings NodeQuorumNetwork::Settings::from(const BrokerConfig& config, std::string cluster_id) {
  Settings settings;
  settings.cluster_id = std::move(cluster_id);
  if (!config.controller_listener_names.empty()) settings.listener_name = config.controller_listener_names.front();
  for (const QuorumAddress& server : config.controller_quorum_bootstrap_servers)
    settings.bootstrap_servers.push_back({server.host, server.port});
  settings.request_timeout = config.controller_quorum_request_timeout_ms;
  settings.fetch_bytes_max = config.controller_quorum_fetch_max_bytes;
  settings.fetch_snapshot_bytes_max = config.controller_quorum_fetch_snapshot_max_bytes;
  settings.detects_ended_processes = config.muir_fast_failure_detection;
  return settings;
}

// Bootstrap servers have the ids -2, -3 and so on.
std::optional<NodeAddress> NodeQuorumNetwork::address_of(NodeId node,
                                                         const std::vector<storage::Endpoint>& endpoints) const {
  if (node < NodeId{0}) {
    const auto index = static_cast<std::size_t>(-2 - node.value);
    if (index >= settings_.bootstrap_servers.size()) return std::nullopt;
    return settings_.bootstrap_servers[index];
  }
  const storage::Endpoint* const endpoint = endpoint_on(endpoints, settings_.listener_name);
  if (endpoint == nullptr) return std::nullopt;
  return NodeAddress{endpoint->host, endpoint->port};
}

void NodeQuorumNetwork::send(storage::SendRequest request, std::vector<storage::Endpoint> endpoints) {
  const auto address = address_of(request.to, endpoints);
  // A bootstrap server that is being asked already is usually the leader, which would send the same records twice.
  if (!address || (request.to < NodeId{0} && clients_.of(*address).is_busy()))
    return quorum_.replicas().request_failed(request.to);
  shard_.tasks().spawn("request to " + address->to_string(), exchange(*address, std::move(request)));
}

Task<void> NodeQuorumNetwork::exchange(NodeAddress address, storage::SendRequest request) {
  const storage::Answered answered{request.to, request.number};
  const std::string& cluster = settings_.cluster_id;
  const bool is_fetch = std::holds_alternative<storage::QuorumFetchRequest>(request.request);
  if (!is_fetch) ++requests_in_progress_;
  if (const auto* vote = std::get_if<storage::VoteRequest>(&request.request)) {
    co_await exchange<wire::VoteResponse>(address, answered, to_message(*vote, cluster));
  } else if (const auto* begin = std::get_if<storage::BeginQuorumEpochRequest>(&request.request)) {
    led_epoch_ = begin->epoch;
    co_await exchange<wire::BeginQuorumEpochResponse>(address, answered, to_message(*begin, cluster));
  } else if (const auto* end = std::get_if<storage::EndQuorumEpochRequest>(&request.request)) {
    led_epoch_ = end->epoch;
    co_await exchange<wire::EndQuorumEpochResponse>(address, answered, to_message(*end, cluster));
  } else if (const auto* fetch = std::get_if<storage::QuorumFetchRequest>(&request.request)) {
    auto message = to_message(*fetch, cluster);
    // After a failure little of the fetch time-out is left, so the leader has to respond at once.
    message.max_wait_ms = failed_.contains(request.to) ? 0 : static_cast<std::int32_t>(fetch_wait_.count());
    message.max_bytes = settings_.fetch_bytes_max;
    message.topics[0].partitions[0].high_watermark = quorum_.high_watermark().value;
    TransferWatch watch(quorum_, clients_.of(address), request.to, settings_.request_timeout);
    co_await exchange<wire::FetchResponse>(address, answered, std::move(message));
  }
  if (!is_fetch) --requests_in_progress_;
}

template <class Response, class Request>
Task<void> NodeQuorumNetwork::exchange(NodeAddress address, storage::Answered answered, Request request) {
  NodeClients& clients = std::is_same_v<Response, wire::FetchResponse> ? clients_ : election_clients_;
  const auto received = co_await clients.of(address).call<Response>(request, settings_.request_timeout);
  if (!received) {
    failed_.insert(answered.from);
    quorum_.replicas().request_failed(answered.from);
    if (received.error().code == NodeErrc::closed_by_us) co_return;
    note_failure(address, received.error().message);
    co_return co_await look_for_leader(std::move(address), answered.from);
  }
  failed_.erase(answered.from);
  if (const wire::ErrorCode code = received->message.error_code; code == wire::ErrorCode::NONE) {
    failures_.note_success(address);
  } else {
    note_failure(address, address.to_string() + " rejects this node: " + refusal_error(code).message());
  }
  OwnedBytes records;
  if constexpr (std::is_same_v<Response, wire::FetchResponse>) {
    const auto& topics = received->message.responses;
    const bool has_partition = topics.size() == 1 && topics[0].partitions.size() == 1;
    const ByteView bytes = has_partition ? topics[0].partitions[0].records.bytes : ByteView();
    records.assign(bytes.begin(), bytes.end());
    if (!records.empty()) download_.abandon();
  }
  auto response = read_response(received->message);
  check_for_successor(response.leader);
  quorum_.replicas().responded(answered, std::move(response), std::move(records));
}

// A leader that has lost its disk is named in the same way, until the next election.  That can take any time without a
// majority, so a node without metadata never counts as replaced.
void NodeQuorumNetwork::check_for_successor(const storage::LeaderHint& leader) {
  constexpr int kTimeoutsToWait = 15;
  if (!leader.leader_id || quorum_.log_end_offset() == Offset{0}) return;
  const bool may_be_this_node = leader.epoch < quorum_.epoch() || leader.epoch == led_epoch_;
  if (leader.leader_id != quorum_.local_id() || may_be_this_node) return successor_named_since_.reset();
  const Instant now = shard_.clock().now();
  const bool was_interrupted = now - std::exchange(successor_named_last_, now) > 2 * settings_.request_timeout;
  if (!successor_named_since_ || was_interrupted) successor_named_since_ = now;
  if (now - *successor_named_since_ > kTimeoutsToWait * settings_.request_timeout) std::exchange(on_replaced, [] {})();
}

void NodeQuorumNetwork::note_failure(const NodeAddress& address, const std::string& reason) {
  if (failures_.note_failure(address, reason, shard_.clock().now()))
    log_warn("Failed to reach a controller of the metadata quorum: trying again", field("error", reason));
}

void NodeQuorumNetwork::close() {
  election_clients_.close();
  clients_.close();
}

// A leader whose machine refuses connections has ended.  Silence is no evidence.
Task<void> NodeQuorumNetwork::look_for_leader(NodeAddress address, NodeId leader) {
  if (!settings_.detects_ended_processes || quorum_.leader_id() != leader) co_return;
  const bool is_there = co_await may_listen(std::move(address), pool_, settings_.request_timeout);
  if (!is_there) quorum_.replicas().process_ended(leader);
}

void NodeQuorumNetwork::fetch_snapshot(storage::FetchSnapshot request, std::vector<storage::Endpoint> endpoints,
                                       Epoch epoch) {
  const auto address = address_of(request.from, endpoints);
  if (!address) return quorum_.replicas().snapshot_failed(request.id);
  download_.start({request.from, *address, request.id, epoch});
}

}  // namespace muir::server
