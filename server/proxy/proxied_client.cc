#include "server/proxy/proxied_client.h"

#include <utility>

#include "server/proxy/proxy_services.h"
#include "server/request/tenant_field.h"
#include "server/runtime/log.h"
#include "server/runtime/log_rate_limiter.h"
#include "server/tenancy/tenant/tenant.h"
#include "server/transport/errc.h"

namespace muir::server {
namespace {

constexpr std::string_view kClosing = "Closing connection: its upstream broker cannot be used";

const RoutePtr& newest_route(const Services& services, const Session& session) {
  return services.get<ProxyServices>().of_this_shard().routes.find(session.listener_name)->second;
}

// A client that passes its credentials through is not known to the broker before these are done.
bool is_part_of_login(wire::ApiKey api) {
  using enum wire::ApiKey;
  return api == API_VERSIONS || api == SASL_HANDSHAKE || api == SASL_AUTHENTICATE;
}

NodeError must_reconnect(std::string why) { return node_error(NodeErrc::unreachable, std::move(why)); }

}  // namespace

ProxiedClient& ProxiedClient::of(RequestContext& ctx) {
  Session& session = ctx.session();
  if (session.proxied == nullptr) session.proxied = std::make_shared<ProxiedClient>(ctx.services(), session);
  auto& client = static_cast<ProxiedClient&>(*session.proxied);
  client.follow(newest_route(ctx.services(), session));
  return client;
}

ProxiedClient::ProxiedClient(Services& services, Session& session)
    : services_(services),
      session_(session),
      route_(newest_route(services, session)),
      node_(wanted_node()),
      dial_(services, session, route_->settings.passes_credentials) {
  if (session.is_closed) ProxiedClient::client_closed();
}

ProxiedClient::~ProxiedClient() { ProxiedClient::client_closed(); }

std::optional<NodeId> ProxiedClient::wanted_node() const {
  std::string_view tenant_host;
  if (session_.tenant != nullptr) tenant_host = session_.tenant->settings().advertised_host;
  return route_->settings.addresses.node_at(session_.local_port, session_.server_name, tenant_host);
}

void ProxiedClient::follow(const RoutePtr& route) {
  if (route == route_) return;
  const RoutePtr before = std::exchange(route_, route);
  is_rerouted_ = is_rerouted_ || route_->cluster != before->cluster || wanted_node() != node_;
}

void ProxiedClient::client_closed() {
  has_ended_ = is_client_closed_ = true;
  dial_.cancel();
  for (UpstreamDial* dial : own_dials_) dial->cancel();
  if (connection_) connection_->on_end = {};
}

void ProxiedClient::log_failure(std::string_view event, const NodeError& why) const {
  static thread_local LogRateLimiter limiter;
  std::uint64_t left_out = 0;
  if (has_ended_ || !limiter.admits(services_.clock.now(), &left_out)) return;
  log_warn(event, field("why", why.message), field("client", session_.client()),
           field("listener", session_.listener_name), tenant_field(session_),
           field("node", node_.value_or(kNoNode).value), field("not_logged_before", left_out));
}

Error ProxiedClient::fail(const NodeError& why) {
  log_failure(kClosing, why);
  has_ended_ = true;
  return NetErrc::closed_by_us;
}

// A broker closes idle connections, which is no failure.
void ProxiedClient::upstream_ended(const NodeError& why, bool was_idle) {
  if (!was_idle || why.code != NodeErrc::connection_lost) log_failure(kClosing, why);
  has_ended_ = true;
  if (close_client) close_client();
}

Task<NodeResult<>> ProxiedClient::connect() {
  if (!node_) co_return must_reconnect("no id in muir.proxy.node.ids has this address");
  const RoutePtr route = route_;
  auto connected = co_await dial_.connect(route, *node_);
  if (!connected) co_return connected.error();
  connection_ = std::move(*connected);
  if (!is_client_closed_)
    connection_->on_end = [this](const NodeError& why, bool was_idle) { upstream_ended(why, was_idle); };
  co_return NodeResult<>();
}

// A client leaves a broker whose address has changed.  It cannot see that through the proxy, so the proxy closes the
// connection.
Task<NodeResult<>> ProxiedClient::check_broker() {
  const RoutePtr route = route_;
  UpstreamCluster& cluster = *route->cluster;
  if (!cluster.address_of(*node_)) {
    const auto looked_up = co_await UpstreamDial::look_up(*route, *connection_);
    if (!looked_up) co_return looked_up.error();
  }
  moves_seen_ = cluster.moves();
  if (cluster.address_of(*node_) == connection_->address()) co_return NodeResult<>();
  co_return must_reconnect("the broker is not at " + connection_->address().to_string());
}

Task<Result<UpstreamConnection*>> ProxiedClient::upstream(wire::ApiKey api) {
  if (has_ended_) co_return NetErrc::closed_by_us;
  NodeResult<> ready;
  if (is_rerouted_) ready = must_reconnect("the configuration of its address has changed");
  if (ready && !connection_) ready = co_await connect();
  if (ready && dial_.needs_login()) {
    const RoutePtr route = route_;
    ready = co_await dial_.log_in(*route, *connection_);
  }
  if (ready && node_ != kNoNode && moves_seen_ != route_->cluster->moves() && !is_part_of_login(api))
    ready = co_await check_broker();
  if (!ready) co_return fail(ready.error());
  co_return connection_.get();
}

Task<Result<UpstreamResponse>> ProxiedClient::exchange(NodeId node, wire::ApiKey api, std::int16_t version,
                                                       UpstreamConnection::Encode encode) {
  if (has_ended_) co_return NetErrc::closed_by_us;
  const RoutePtr route = route_;
  const bool can_connect = route->settings.login || !route->settings.passes_credentials;
  UpstreamDial dial(services_, session_, false);
  UpstreamDial::Connected connected = connection_;
  own_dials_.push_back(&dial);
  if (can_connect && node != kNoNode && route->cluster->address_of(node) != connection_->address())
    connected = co_await dial.connect(route, node);
  NodeResult<wire::VersionRange> versions = connected ? NodeError() : connected.error();
  if (connected) versions = co_await (*connected)->versions_of(api);
  const bool is_supported = versions && versions->contains(version);
  NodeResult<UpstreamResponse> response = versions ? NodeError() : versions.error();
  if (is_supported) response = co_await (*connected)->exchange(api, version, UpstreamConnection::kOwnClientId, encode);
  std::erase(own_dials_, &dial);
  dial.cancel();
  if (response) co_return std::move(*response);
  if (versions && !is_supported) co_return wire::Errc::unsupported_version;
  log_failure("Failed to look up what the authorization of a request needs", response.error());
  co_return response.error().code;
}

}  // namespace muir::server
