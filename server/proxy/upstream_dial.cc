#include "server/proxy/upstream_dial.h"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include "server/proxy/proxy_services.h"
#include "server/transport/node_login.h"
#include "wire/schema/metadata_request.h"
#include "wire/schema/metadata_response.h"

namespace muir::server {
namespace {

constexpr std::int16_t kLoginVersionMax = 1;  // SaslAuthenticate has it since Kafka 2.2.
constexpr std::int16_t kMetadataVersion = 4;  // Every broker since Kafka 0.11 has it.

class UpstreamLogin final : public LoginChannel {
 public:
  explicit UpstreamLogin(UpstreamConnection& connection) : connection_(connection) {}

  const NodeAddress& address() const override { return connection_.address(); }

  Task<NodeResult<>> exchange(MessagePair messages) override {
    last_ = {};  // It may be what the next response waits for, if memory is short.
    const auto versions = co_await connection_.versions_of(messages.api_key());
    if (!versions) co_return versions.error();
    if (versions->empty())
      co_return node_error(NodeErrc::login_failed,
                           fmt::format("{} does not support {}", address().to_string(), messages.request_name()));
    const std::int16_t version = std::min(versions->max, kLoginVersionMax);
    auto response = co_await connection_.call(messages, version);
    if (!response) co_return response.error();
    last_ = std::move(*response);
    co_return NodeResult<>();
  }

 private:
  UpstreamConnection& connection_;
  UpstreamResponse last_;
};

}  // namespace

void UpstreamDial::cancel() {
  attempt_.cancel();
  if (const auto connection = last_.lock()) connection->close();
}

Task<NodeResult<>> UpstreamDial::log_in(const Route& route, UpstreamConnection& connection) {
  next_login_ = Instant::max();
  if (!route.settings.login || passes_credentials_) co_return NodeResult<>();
  UpstreamLogin channel(connection);
  const auto renewal = co_await server::log_in(channel, *route.settings.login, &services_.login_pool);
  if (!renewal && renewal.error().code == NodeErrc::login_failed)  // The connection counts its own failures.
    UpstreamMeter(route, connection.address()).count(UpstreamEvent::failed_logins);
  if (!renewal) co_return renewal.error();
  next_login_ = *renewal;
  co_return NodeResult<>();
}

Task<UpstreamDial::Connected> UpstreamDial::connect_to(const RoutePtr& route, NodeAddress address) {
  std::optional<PeerAddress> client;
  if (route->settings.writes_proxy_header) client = PeerAddress{session_.client_host, session_.client_port};
  NodeDialer& dialer = *route->dialers[Shard::current()->id().value];
  auto transport = co_await dialer.dial(address, attempt_, client);
  if (attempt_.is_cancelled()) co_return node_error(NodeErrc::closed_by_us, "the client has left");
  if (!transport) {
    route->cluster->note(address, transport.error(), services_.clock.now());
    UpstreamMeter(*route, address).count_failure(transport.error().code);
    co_return transport.error();
  }
  auto connection =
      UpstreamConnection::open(route, services_.get<ProxyServices>().of_this_shard(), std::move(*transport), address);
  last_ = connection;
  auto ready = co_await log_in(*route, *connection);
  if (!ready) route->cluster->note(address, ready, services_.clock.now());
  if (ready && !passes_credentials_) ready = co_await identify(*route, *connection);
  if (ready) co_return std::move(connection);
  connection->close();
  co_return ready.error();
}

// A wrong password is not tried on every broker.
Task<UpstreamDial::Connected> UpstreamDial::connect_to_any(const RoutePtr& route) {
  Connected connected = node_error(NodeErrc::unreachable, "there is no broker to connect to");
  std::vector<NodeAddress> candidates = route->cluster->candidates(services_.clock.now());
  if (const auto first = std::exchange(preferred_, std::nullopt)) {
    std::erase(candidates, *first);
    candidates.insert(candidates.begin(), *first);
  }
  for (const NodeAddress& address : candidates) {
    connected = co_await connect_to(route, address);
    if (connected || attempt_.is_cancelled() || connected.error().code == NodeErrc::login_failed) break;
  }
  co_return connected;
}

Task<NodeResult<>> UpstreamDial::identify(const Route& route, UpstreamConnection& connection) {
  const wire::MetadataRequest request;
  wire::MetadataResponse response;
  const MessagePair messages(request, response);
  const auto received = co_await connection.call(messages, kMetadataVersion);
  // A broker closes the connection of a client that has not completed its login, which is no fault of the cluster.
  if (!received && passes_credentials_) co_return received.error();
  const NodeResult<> admitted = received ? route.cluster->admit(connection.address(), response) : received.error();
  route.cluster->note(connection.address(), admitted, services_.clock.now());
  co_return admitted;
}

Task<UpstreamDial::Connected> UpstreamDial::connect_after_look_up(const RoutePtr& route, NodeId node,
                                                                  std::optional<NodeAddress> unreachable,
                                                                  NodeError why) {
  if (!route->cluster->may_look_up(services_.clock.now())) co_return why;
  const auto any = co_await connect_to_any(route);
  if (!any) co_return unreachable ? why : any.error();
  route->cluster->note_look_up(services_.clock.now());
  const auto address = route->cluster->address_of(node);
  if (address == (*any)->address()) co_return any;
  (*any)->close();
  if (!address || address == unreachable) co_return why;
  co_return co_await connect_to(route, *address);
}

Task<UpstreamDial::Connected> UpstreamDial::connect(const RoutePtr& route, NodeId node) {
  const auto known = route->cluster->address_of(node);
  const bool can_look_up = !passes_credentials_;
  if (node == kNoNode || (!known && !can_look_up)) co_return co_await connect_to_any(route);
  Connected connected = node_error(NodeErrc::unreachable, fmt::format("the cluster has no broker {}", node.value));
  if (known) preferred_.reset();
  if (known) connected = co_await connect_to(route, *known);
  if (connected || !can_look_up || attempt_.is_cancelled()) co_return connected;
  co_return co_await connect_after_look_up(route, node, known, connected.error());
}

}  // namespace muir::server
