#include "server/proxy/links/side_channel.h"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

namespace muir::server {
namespace {

struct AttemptDeadline final : Timer {
  explicit AttemptDeadline(ConnectAttempt& limited) : attempt(limited) {}
  void fired() override { attempt.abort(); }
  ConnectAttempt& attempt;
};

}  // namespace

void SideChannel::change_broker() {
  if (connection_) rotation_.back().connection = std::exchange(connection_, nullptr);
}

void SideChannel::drop_connection() {
  if (const auto connection = std::exchange(connection_, nullptr)) connection->close();
}

void SideChannel::disconnect() {
  for (SideBroker& broker : rotation_)
    if (const auto connection = std::exchange(broker.connection, nullptr)) connection->close();
  drop_connection();
}

void SideChannel::close() {
  attempt_.cancel();
  disconnect();
}

void SideChannel::choose_broker() {
  const Instant now = Shard::current()->clock().now();
  std::vector<SideBroker> next;
  const auto candidates = route_->cluster->candidates(now);
  for (const NodeAddress& address : candidates)
    if (std::ranges::count(rotation_, address, &SideBroker::address) == 0) next.push_back({address});
  for (SideBroker& broker : rotation_) {
    if (std::ranges::count(candidates, broker.address) > 0) {
      next.push_back(std::move(broker));
    } else if (broker.connection) {
      broker.connection->close();
    }
  }
  rotation_ = std::move(next);
  const auto usable_at = [now](const SideBroker& broker) { return std::max(broker.avoided_until, now); };
  const auto chosen = std::ranges::min_element(rotation_, {}, usable_at);
  std::rotate(chosen, chosen + 1, rotation_.end());
  rotation_.back().avoided_until = {};
  connection_ = std::exchange(rotation_.back().connection, nullptr);
}

LinkError SideChannel::failed(const NodeError& why) {
  if (why.code == NodeErrc::timed_out) {
    slowness_ = std::min(slowness_ + 1, kSlownessMax);
    rotation_.back().avoided_until = Shard::current()->clock().now() + kAvoidedFor;
  }
  drop_connection();
  const bool is_final = why.code == NodeErrc::unsupported_request || why.code == NodeErrc::login_failed ||
                        why.code == NodeErrc::malformed_response;
  return {why.message, is_final};
}

Task<NodeResult<>> SideChannel::open(NodeAddress address) {
  drop_connection();
  Shard& shard = *Shard::current();
  std::optional<PeerAddress> client;
  if (route_->settings.writes_proxy_header) client.emplace();  // The header then says that the proxy itself connects.
  AttemptDeadline deadline(attempt_);
  shard.timers().arm(deadline, shard.clock().now() + timeout());
  const auto connected = co_await route_->dialers.front()->connect(address, attempt_, client);
  if (!connected && !deadline.is_armed())
    co_return node_error(NodeErrc::timed_out, address.to_string() + " did not respond in time");
  deadline.cancel();
  if (!connected) co_return connected.error();
  connection_ = *connected;
  if (attempt_.is_cancelled()) co_return node_error(NodeErrc::closed_by_us, "the proxy stops");
  co_return NodeResult<>();
}

Task<NodeResult<>> SideChannel::connect(NodeAddress address) {
  const auto opened = co_await open(address);
  route_->cluster->note(address, opened, Shard::current()->clock().now());
  co_return opened;
}

// A wrong password is not tried on every broker.
Task<NodeResult<>> SideChannel::connect_to_any(std::size_t addresses_max) {
  NodeResult<> connected;
  auto candidates = route_->cluster->candidates(Shard::current()->clock().now());
  candidates.resize(std::min(candidates.size(), addresses_max));
  for (const NodeAddress& address : candidates) {
    connected = co_await open(address);
    if (connected || connected.error().code == NodeErrc::login_failed) break;
  }
  co_return connected;
}

Task<LinkReply> SideChannel::send(LinkCall link_call, std::chrono::milliseconds wait) {
  const Clock& clock = Shard::current()->clock();
  if (route_->settings.passes_credentials && !route_->settings.login)
    co_return LinkError{"The proxy has no login of its own: set muir.proxy.link.upstream.sasl.*", true};
  if (!connection_) choose_broker();
  if (!connection_ || !connection_->is_open() || clock.now() >= connection_->next_login()) {
    const NodeAddress address = rotation_.back().address;
    const auto connected = co_await connect(address);
    if (!connected) co_return failed(connected.error());
  }
  KeptTexts texts;
  const auto request = make_link_request(link_call, texts);
  wire::IncrementalAlterConfigsResponse response;
  const MessagePair messages(request, response);
  const auto connection = connection_;
  const Instant expected_by = clock.now() + wait + kResponseTime;
  const auto received = co_await connection->exchange(messages, wait + timeout());
  if (!received) co_return failed(received.error());
  if (clock.now() < expected_by) slowness_ = 1;
  LinkReply reply = read_link_response(response);
  if (!reply) change_broker();
  co_return reply;
}

Task<std::string> SideChannel::probe() {
  auto connected = co_await connect_to_any(RemoteCluster::kCandidatesMax);
  if (!connected) co_return "The proxy cannot use the new cluster: " + connected.error().message;
  const auto brokers = route_->cluster->brokers();
  for (const auto& broker : brokers) {
    if (!route_->settings.addresses.advertised(broker.first))
      co_return fmt::format("Broker {} of the new cluster is not in muir.proxy.node.ids.", broker.first.value);
    connected = co_await connect(broker.second);
    if (!connected) co_return "The proxy cannot use a broker of the new cluster: " + connected.error().message;
  }
  co_return std::string();
}

}  // namespace muir::server
