#include "server/proxy/proxied_client.h"

#include <algorithm>
#include <utility>

#include "auth/sasl/scram_message.h"
#include "server/proxy/known_versions.h"
#include "server/proxy/proxy_services.h"
#include "server/request/client_software.h"
#include "server/request/old_clients.h"
#include "server/request/tenant_field.h"
#include "server/runtime/log.h"
#include "server/runtime/log_rate_limiter.h"
#include "server/tenancy/quota/client_throttle.h"
#include "server/tenancy/tenant/tenant.h"
#include "server/transport/errc.h"
#include "wire/base/backoff.h"
#include "wire/codec/reader.h"
#include "wire/schema/api_versions_request.h"

namespace muir::server {
namespace {

constexpr std::string_view kClosing = "Closing connection: its upstream broker cannot be used";

const RoutePtr& newest_route(const Services& services, const Session& session, const SwitchGate& gate) {
  const Routes& routes = services.get<ProxyServices>().of_this_shard().routes;
  return route_to(gate.state().side, routes.find(session.listener_name)->second);
}

NodeError must_reconnect(std::string why) { return node_error(NodeErrc::unreachable, std::move(why)); }

}  // namespace

ProxiedClient& ProxiedClient::of(RequestContext& ctx) {
  Session& session = ctx.session();
  if (session.proxied == nullptr) session.proxied = std::make_shared<ProxiedClient>(ctx.services(), session);
  auto& client = static_cast<ProxiedClient&>(*session.proxied);
  client.follow(newest_route(ctx.services(), session, client.gate_));
  return client;
}

ProxiedClient::ProxiedClient(Services& services, Session& session)
    : services_(services),
      session_(session),
      gate_(services.get<ProxyServices>().of_this_shard().gates[session.listener_name]),
      route_(newest_route(services, session, gate_)),
      node_(wanted_node()),
      dial_(services, session, route_->settings.passes_credentials) {
  gate_.add(*this);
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

void ProxiedClient::close_upstream() {
  dial_.cancel();
  for (UpstreamDial* dial : own_dials_) dial->cancel();
  if (connection_) connection_->on_end = {};
  if (turned_) turned_->stop();
}

// A switch has to wait for the writes of a client that has left, so their connection stays open.
void ProxiedClient::client_closed() {
  if (std::exchange(is_client_closed_, true)) return;
  has_ended_ = true;
  unlink();
  for (Sleep* wait : waits_) Shard::current()->timers().arm(*wait, services_.clock.now());
  if (route_->is_linked && !turned_ && connection_ && (writes_ > 0 || connection_->has_unproved_write())) {
    dial_.release();
    gate_.adopt(connection_);
  }
  close_upstream();
}

// librdkafka discards its brokers when all its connections close, and send_offsets_to_transaction() then waits for ever
// for the discarded coordinator.  So that connection stays open.  Other clients must negotiate versions again, because
// they may turn to version 2 of transactions.
bool ProxiedClient::survives_turn() const {
  return uses_librdkafka(session_) && sends_transactional_offsets_ && connection_ && !turned_ && !has_ended_ &&
         !silent_write_at_ && own_dials_.empty() && !route_->settings.passes_credentials;
}

// A client that knows nothing of the old cluster keeps its connection.
void ProxiedClient::turn() {
  ++turns_;
  route_ = newest_route(services_, session_, gate_);
  if (!has_dialed_ && !unsent_versions_) return;
  if (survives_turn()) {
    connection_->on_end = {};
    connection_->close();  // A request that has begun may still refer to it.
    has_dialed_ = false;
    moves_seen_.reset();
    return;
  }
  close_upstream();
  if (turned_) return;
  turned_ = std::make_unique<TurnedConnection>(services_, session_, *this, route_, silent_write_at_.has_value());
  if (has_ended_) turned_->stop();
  if (requests_ == 0) turned_->idle();
}

Task<Result<>> ProxiedClient::wait_at_gate(RequestEffect effect, bool has_begun) {
  const Instant deadline = services_.clock.now() + SwitchGate::kWaitMax;
  while (!is_client_closed_ && gate_.state().blocks(effect, has_begun)) {
    if (services_.clock.now() >= deadline) co_return fail(must_reconnect("a link has held its request for too long"));
    SwitchGate::GateWait wait(deadline);
    gate_.add(wait);
    Sleep& sleep = wait.sleep;
    waits_.push_back(&sleep);
    co_await sleep;
    std::erase(waits_, &sleep);
  }
  CpuAccount::enter(payer_of(session_.throttle));
  if (is_client_closed_) co_return NetErrc::closed_by_us;
  co_return ok();
}

void ProxiedClient::note_login_message(RequestContext& ctx, ByteView message) {
  if (const std::string nonce = std::exchange(scram_nonce_, ""); !nonce.empty()) {
    const auto last = auth::parse_scram_client_final(as_text(message));
    if (last && last->nonce.starts_with(nonce + nonce)) note_old_use(ctx, kRepeatedNonce, 0);
  }
  if (mechanism_.empty()) return;
  const auto first = mechanism_.starts_with("SCRAM-") ? auth::parse_scram_client_first(as_text(message)) : std::nullopt;
  if (first) scram_nonce_ = first->nonce;
  login_ = login_in(std::exchange(mechanism_, ""), as_text(message));
}

void ProxiedClient::note_old_use(RequestContext& ctx, std::string_view api, std::int16_t version) {
  note_old_client(ctx, api, version);
  gate_.findings.add_old_client(
      fmt::format("client.id={} host={} api={} version={}", ctx.client_id.substr(0, OldClients::kTextBytesMax),
                  ctx.session().client_host, api, version),
      services_.clock.now());
}

// A member sends heartbeats, so it needs no lease.
void ProxiedClient::note_activity(RequestActivity& activity) {
  ClientActivity& all = gate_.findings.activity;
  const Instant now = services_.clock.now();
  const bool is_watched = gate_.state().collects_ids();
  if (login_ && leases_.empty() && !activity.uses.empty()) activity.uses.push_back(*login_);
  for (ClientUse& use : activity.uses) {
    if (login_) use.user = login_->user;
    const ClientActivity::Lease lease = all.add_use(use, now);
    if (use.member.empty()) leases_.insert(lease);
  }
  for (const auto& [id, name] : activity.topic_names) all.name_topic(id, name);
  for (const RequestActivity::Write& write : activity.writes)
    if (!write.is_rejected && (is_watched || !write.offsets))
      all.add_write(write.topic, write.partition, write.offsets, now);
  for (const std::int64_t id : activity.producer_ids)
    if (is_watched) gate_.findings.add_producer_id(id);
}

void ProxiedClient::request_ended() {
  if (--requests_ == 0 && turned_ && !is_client_closed_) turned_->idle();
}

void ProxiedClient::write_began() {
  ++writes_;
  gate_.begin_write();
}

void ProxiedClient::write_ended(bool is_resolved) {
  if (--writes_ == 0 && gate_.state().mode == GateMode::holding) account_for_silent_writes();
  gate_.end_write(is_resolved);
}

void ProxiedClient::account_for_silent_writes() {
  if (turned_ || is_client_closed_ || !connection_ || !connection_->has_unproved_write()) return;
  if (gate_.state().mode == GateMode::holding) {
    gate_.prove(connection_);
  } else if (services_.clock.now() < *silent_write_at_ + UpstreamConnection::kShortRequestMax) {
    gate_.findings.add_producer_id(kNoProducerId.value);
  }
}

void ProxiedClient::log_failure(std::string_view event, const NodeError& why) const {
  static thread_local LogRateLimiter limiter;
  if (has_ended_ || !limiter.admits(services_.clock.now())) return;
  log_warn(event, field("why", why.message), field("client", session_.client()),
           field("listener", session_.listener_name), tenant_field(session_),
           field("node", node_.value_or(kNoNode).value), field("not_logged_before", limiter.left_out()));
}

Error ProxiedClient::fail(const NodeError& why) {
  if (turned_) return NetErrc::closed_by_us;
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

TenantGate::State ProxiedClient::state_of_tenant() const {
  if (session_.tenant == nullptr) return TenantGate::State::open;
  const TenantGatesOfListeners& all = services_.get<ProxyServices>().of_this_shard().tenant_gates;
  const auto gates = all.find(session_.listener_name);
  if (gates == all.end()) return TenantGate::State::open;
  const auto gate = gates->second->find(session_.tenant->name());
  const bool is_known = gate != gates->second->end() && gate->second->cluster_id == session_.tenant->cluster_id();
  return is_known ? gate->second->state.load() : TenantGate::State::closed;
}

// To close the connection is the only refusal after which every client tries again.
Task<NodeResult<>> ProxiedClient::wait_for_tenant() {
  constexpr std::chrono::seconds kWaitMax{10};
  const Instant deadline = services_.clock.now() + kWaitMax;
  Backoff backoff(std::chrono::milliseconds{5}, std::chrono::milliseconds{250});
  while (state_of_tenant() == TenantGate::State::unchecked && !is_client_closed_ && services_.clock.now() < deadline) {
    Sleep sleep(Shard::current()->timers(), services_.clock.now() + backoff.next());
    waits_.push_back(&sleep);
    co_await sleep;
    std::erase(waits_, &sleep);
  }
  CpuAccount::enter(payer_of(session_.throttle));
  if (state_of_tenant() == TenantGate::State::open && !is_client_closed_) co_return NodeResult<>();
  co_return must_reconnect("the cluster has not confirmed that the name of the tenant belongs to it");
}

Task<NodeResult<>> ProxiedClient::connect() {
  if (!node_) co_return must_reconnect("no id in muir.proxy.node.ids has this address");
  const RoutePtr route = route_;
  has_dialed_ = true;
  connection_.reset();
  auto connected = co_await dial_.connect(route, *node_);
  // After a switch, a client may know only brokers that this cluster does not have.  Any broker gives it metadata.
  if (!connected && route->is_linked && node_ != kNoNode && connected.error().code == NodeErrc::unreachable &&
      !route->cluster->address_of(*node_))
    connected = co_await dial_.connect(route, kNoNode);
  if (!connected) co_return connected.error();
  connection_ = std::move(*connected);
  gate_.findings.add_address(connection_->local_host());
  if (!is_client_closed_ && !turned_)
    connection_->on_end = [this](const NodeError& why, bool was_idle) { upstream_ended(why, was_idle); };
  co_return NodeResult<>();
}

// A client leaves a broker whose address has changed.  It cannot see that through the proxy, so the proxy closes the
// connection.
Task<NodeResult<>> ProxiedClient::check_broker() {
  const RoutePtr route = route_;
  RemoteCluster& cluster = *route->cluster;
  // Another broker may have reported an outdated list, in which this one is missing.
  const bool is_unlisted = node_ != kNoNode && !cluster.address_of(*node_);
  if (is_unlisted || (route->settings.passes_credentials && !moves_seen_)) {
    const auto identified = co_await dial_.identify(*route, *connection_);
    if (!identified) co_return identified.error();
  }
  moves_seen_ = cluster.moves();
  if (node_ == kNoNode) co_return NodeResult<>();
  const auto address = cluster.address_of(*node_);
  if (address ? *address == connection_->address() : route->is_linked) co_return NodeResult<>();
  co_return must_reconnect("the broker is not at " + connection_->address().to_string());
}

Task<Result<UpstreamConnection*>> ProxiedClient::upstream(wire::ApiKey api) {
  if (gate_.state().mode == GateMode::stopped) {  // The requests of a login have no GatedRequest.
    const auto passed = co_await wait_at_gate(RequestEffect::none, false);
    if (!passed) co_return passed.error();
  }
  if (has_ended_ || turned_) co_return NetErrc::closed_by_us;
  NodeResult<> ready;
  if (!is_part_of_login(api) && state_of_tenant() != TenantGate::State::open) ready = co_await wait_for_tenant();
  if (is_rerouted_) ready = must_reconnect("the configuration of its address has changed");
  if (ready && (!connection_ || !has_dialed_)) ready = co_await connect();
  if (ready && dial_.needs_login()) {
    const RoutePtr route = route_;
    ready = co_await dial_.log_in(*route, *connection_);
  }
  const bool is_unchecked = node_ == kNoNode ? !moves_seen_ : moves_seen_ != route_->cluster->moves();
  // A client that passes its credentials through is not known to the broker before its login is done.
  if (ready && is_unchecked && !is_part_of_login(api)) ready = co_await check_broker();
  if (ready && unsent_versions_ && session_.is_authenticated) {
    const auto request = std::move(unsent_versions_);
    const auto sent = co_await ask_for_versions(*request);
    if (!sent) ready = sent.error();
  }
  if (!ready) co_return fail(ready.error());
  co_return connection_.get();
}

// A bootstrap address may lead to brokers of different releases, so the versions are those of a certain broker.
NodeAddress ProxiedClient::choose_broker() {
  RemoteCluster& cluster = *route_->cluster;
  if (auto own = cluster.address_of(node_.value_or(kNoNode))) return std::move(*own);
  const auto brokers = cluster.brokers();
  const auto candidates = cluster.candidates(services_.clock.now());
  const auto found =
      std::ranges::find_first_of(candidates, brokers, {}, {}, [](const auto& one) { return one.second; });
  const NodeAddress& chosen = found == candidates.end() ? candidates.front() : *found;
  cluster.end_turn(chosen);
  dial_.prefer(chosen);
  return chosen;
}

Task<NodeResult<OwnedBytes>> ProxiedClient::ask_for_versions(VersionsRequest request) {
  const RoutePtr route = route_;
  const auto connection = connection_;
  const wire::ApiVersionsRequest message{.client_software_name = request.software_name,
                                         .client_software_version = request.software_version};
  const UpstreamConnection::Encode write = [&](wire::Writer& writer) {
    return encode(writer, request.version, message);
  };
  const auto received =
      co_await connection->exchange(wire::ApiKey::API_VERSIONS, request.version, request.client_id, write);
  if (!received) co_return received.error();
  const auto error = static_cast<wire::ErrorCode>(wire::Reader(received->body).read_int16());
  if (error == wire::ErrorCode::NONE || error == wire::ErrorCode::UNSUPPORTED_VERSION)
    route->versions->keep(connection->address(), request.version, received->body, services_.clock.now());
  co_return OwnedBytes(received->body.begin(), received->body.end());
}

Task<Result<OwnedBytes>> ProxiedClient::versions_before_login(VersionsRequest request) {
  const std::string own_name(UpstreamConnection::kOwnClientId);
  const VersionsRequest own{request.version, own_name, own_name, "1"};
  const NodeAddress broker = connection_ ? connection_->address() : choose_broker();
  const Instant now = services_.clock.now();
  auto known = route_->versions->find(broker, own.version, now);
  if (!known && route_->cluster->has_just_failed(broker, now))
    co_return fail(must_reconnect("the last attempt to use " + broker.to_string() + " has just failed"));
  if (!known) {
    const auto connected = co_await upstream(wire::ApiKey::API_VERSIONS);
    if (!connected) co_return connected.error();
    auto asked = co_await ask_for_versions(own);
    if (!asked) co_return fail(asked.error());
    known = std::move(*asked);
  }
  unsent_versions_ = std::make_unique<VersionsRequest>(std::move(request));
  co_return std::move(*known);
}

Task<Result<UpstreamResponse>> ProxiedClient::exchange(NodeId node, wire::ApiKey api, std::int16_t version,
                                                       UpstreamConnection::Encode encode) {
  std::shared_ptr<UpstreamConnection> own = turned_ ? turned_->relay().any_broker() : connection_;
  if (has_ended_ || !own) co_return NetErrc::closed_by_us;
  const RoutePtr route = route_;
  const bool can_connect = route->settings.login || !route->settings.passes_credentials;
  UpstreamDial dial(services_, session_, false);
  UpstreamDial::Connected connected = own;
  own_dials_.push_back(&dial);
  if (can_connect && node != kNoNode && route->cluster->address_of(node) != own->address())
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
