#include "server/net/server.h"

#include <algorithm>
#include <cerrno>
#include <optional>
#include <set>
#include <utility>

#include <sys/socket.h>
#include <unistd.h>

#include "server/net/current_tls.h"
#include "server/net/drain.h"
#include "server/net/server_listener.h"
#include "server/net/shard_connections.h"
#include "server/net/socket_options.h"
#include "server/request/login/sasl_session.h"
#include "server/request/services.h"
#include "server/request/tenant_field.h"
#include "server/runtime/log.h"
#include "server/runtime/metrics/shard_metrics.h"
#include "server/tenancy/tenant/tenant_cache.h"
#include "server/tenancy/tenant/tenant_session.h"
#include "server/transport/client_certificates.h"
#include "server/transport/errc.h"
#include "server/transport/tls_transport.h"
#include "storage/disk/descriptor_reserve.h"

namespace muir::server {

namespace {

// How long accepting pauses after the system refused a connection because it has no descriptors or memory left.
constexpr std::chrono::milliseconds kAcceptRetry{100};
constexpr std::chrono::seconds kAcceptFailureLineInterval{10};

// The maximum number of a listener's connections that are not counted yet, because their client is named by a header of
// the PROXY protocol.  Further connections wait in the listen queue.
constexpr std::size_t kBeforeHeaderMax = 256;

constexpr std::chrono::milliseconds kPollInterval{1};

// How long an upgrade waits for logins in progress.  It is short, because an unauthenticated client decides about it.
constexpr std::chrono::milliseconds kLoginWaitMax{500};

// How long passed connections wait for the tenants to be loaded.  They are closed afterwards.
constexpr std::chrono::seconds kTenantsWaitMax{30};

constexpr auto kBroker = static_cast<std::size_t>(NetServer::Kind::broker);
constexpr auto kController = static_cast<std::size_t>(NetServer::Kind::controller);

Task<bool> has_loaded(const TenantCache& tenants) { co_return tenants.current() != nullptr; }

Task<void> run_as_task(const std::function<void()>& work) {
  work();
  co_return;
}

Task<void> run_on(Shard& shard, std::function<void()> work) {
  const auto run_there = [&work] { return run_as_task(work); };
  co_await call(shard, run_there);
}

}  // namespace

// An accepted connection on its way to a shard.
struct NetServer::NewConnection {
  int fd = -1;
  Session session;
  ListenerTls::Context tls;
  std::shared_ptr<const auth::Revocations> revocations;
  std::optional<PassedConnection> passed;
};

NetServer::NetServer(Services& services, std::vector<Shard*> shards, Options options)
    : services_(services),
      admission_(services),
      shards_(std::move(shards)),
      options_(options),
      pool_(options.has_threads ? shards_.size() : 0, Pool::Standing::computing),
      acceptor_(options.listener_shard != nullptr ? *options.listener_shard : *shards_.front()),
      choice_(shards_, options.shard_wait_max),
      quota_(options.count, options.quota_windows, options.inter_broker_listener),
      controller_quota_(options.count, options.quota_windows),
      tls_(services.get<CurrentTls>()),
      runner_(services, shards_, homes_, options.connection, admission_,
              [this](std::unique_ptr<Connection> connection, Error why) { return ended(std::move(connection), why); }) {
  const auto add_homes = [&](const std::vector<Shard*>& sharing) {
    const auto requests = std::make_shared<RequestMemory::Common>(options.requests, sharing.size());
    const LimitPart responses(options.held_response_bytes_max, sharing.size());
    for (Shard* shard : sharing)
      homes_.push_back(std::make_unique<ShardConnections>(services, *shard, pool_, requests, responses));
  };
  add_homes(shards_);
  // Clients must not take the memory of heartbeats and votes, so these have limits of their own.
  if (options.listener_shard != nullptr) add_homes({options.listener_shard});
}

NetServer::~NetServer() = default;

Result<std::uint16_t> NetServer::bind(const Endpoint& endpoint, bool is_controller_listener, SaslListener sasl,
                                      PassedListener passed) {
  const bool is_passed = static_cast<bool>(passed.socket);
  auto fd = is_passed ? Result<OwnedFd>(std::move(passed.socket)) : ListeningSocket::bind(endpoint);
  if (!fd) return fd.error();
  const auto port = ListeningSocket::port_of(fd->get());
  if (!port) return port;
  Endpoint bound = endpoint;
  bound.port = *port;
  quota_of(is_controller_listener).add_listener(endpoint.listener_name);
  listeners_.push_back(
      std::make_unique<Listener>(std::move(*fd), std::move(bound), is_controller_listener, std::move(sasl)));
  listeners_.back()->is_passed = is_passed;
  listeners_.back()->passed = std::move(passed.connections);
  if (!is_passed && endpoint.port != 0) return port;
  if (const auto listening = listen(endpoint.listener_name, *port); !listening) return listening.error();
  return port;
}

Result<void> NetServer::listen(std::string_view listener_name, std::uint16_t port) {
  for (const auto& listener : listeners_) {
    if (!listener->bound || listener->name() != listener_name || listener->endpoint.port != port) continue;
    const auto fd =
        ListeningSocket::listen(std::move(listener->bound), {options_.backlog, options_.receive_buffer_bytes});
    if (!fd) return fd.error();
    listener->listening = OwnedFd(*fd);
  }
  return {};
}

// Calls from one shard run in their order.
void NetServer::post(std::function<void()> work) {
  Shard::current()->tasks().spawn("change the listeners", run_on(acceptor_, std::move(work)));
}

void NetServer::start(Kind kind) {
  post([this, kind] { start_accepting(static_cast<std::size_t>(kind)); });
}

void NetServer::start_accepting(std::size_t index) {
  if (is_stopping_[index]) return;
  // Passed connections are counted first, so that no new one takes their place.
  for (const auto& listener : listeners_)
    if (listener->kind() == index && !listener->is_started) count_passed(*listener);
  for (const auto& listener : listeners_) {
    if (listener->kind() != index || !listener->watch_socket() || std::exchange(listener->is_started, true)) continue;
    listener->tasks.spawn("accept " + listener->name(), accept_loop(*listener));
  }
}

Task<Result<std::uint16_t>> NetServer::add(PassedListener& listener, const SaslListener& sasl) {
  const auto add_there = [this, &listener, &sasl] { return add(listener, sasl); };
  if (Shard::current() != &acceptor_) co_return co_await call(acceptor_, add_there);
  const Endpoint endpoint = listener.endpoint;
  const auto port = bind(endpoint, false, sasl, std::move(listener));
  if (port) start_accepting(kBroker);
  co_return port;
}

Task<void> NetServer::remove(const std::string& name) {
  const auto remove_there = [this, &name] { return remove(name); };
  if (Shard::current() != &acceptor_) co_return co_await call(acceptor_, remove_there);
  const auto found = std::ranges::find(listeners_, name, &Listener::name);
  if (found == listeners_.end()) co_return;
  const std::unique_ptr<Listener> listener = std::move(*found);
  listeners_.erase(found);
  listener->close();
  one_has_closed();
  co_await listener->tasks.close();
  co_await runner_.stop_moves();  // A connection between two shards would be missed.
  for (const auto& home : homes_) {
    const auto close = [&home, &name] { return home->close_listener(name); };
    co_await call(home->shard, close);
  }
  runner_.resume_moves();
  quota_.remove_listener(name);
  forget_if_unused(name);
}

// Drops the counts and metrics of a removed listener after its last connection.
void NetServer::forget_if_unused(const std::string& listener_name) {
  if (!quota_.forget_if_unused(listener_name) || is_stopping_[kBroker]) return;
  const auto erase = [listener_name] {
    if (ShardMetrics* const metrics = shard_metrics()) metrics->listeners.erase(listener_name);
  };
  for (const auto& home : homes_) upkeep_.spawn("remove metrics", run_on(home->shard, erase));
}

ConnectionQuota& NetServer::quota_of(bool is_controller_listener) {
  return is_controller_listener ? controller_quota_ : quota_;
}

// Counts the passed connections in the limits, and closes those that exceed them.
void NetServer::count_passed(Listener& listener) {
  ConnectionQuota& quota = quota_of(listener.is_controller_listener);
  std::size_t closed = 0;
  for (PassedConnection& connection : std::exchange(listener.passed, {})) {
    const bool fits = quota.has_room(listener.name()) && quota.opened(listener.name(), connection.peer.host);
    if (fits) listener.passed.push_back(std::move(connection));
    if (!fits) ++closed;
  }
  if (closed > 0)
    log_warn("Closed passed connections above the limits", field("listener", listener.name()), field("closed", closed));
}

// Serves the passed connections.  If the process stops first, they remain in the listener.
Task<void> NetServer::adopt(Listener& listener) {
  const Clock& clock = acceptor_.clock();
  const Instant deadline = clock.now() + kTenantsWaitMax;
  const TenantCache* const tenants = services_.tenants;
  const bool has_tenants = tenants != nullptr && tenants->has_listener(listener.name());
  const auto check = [tenants] { return has_loaded(*tenants); };
  for (std::size_t shard = 0; has_tenants && shard < shards_.size() && clock.now() < deadline;) {
    if (listener.is_closed) co_return;
    const bool is_loaded = co_await call(*shards_[shard], check);
    if (is_loaded) ++shard;
    if (!is_loaded) co_await sleep_until(clock.now() + kPollInterval);
  }
  std::vector<PassedConnection> passed = std::exchange(listener.passed, {});
  for (PassedConnection& connection : passed) {
    ListeningSocket::Accepted accepted{connection.socket.release(), connection.peer};
    co_await deal(std::move(accepted), listener, &connection);
  }
}

Task<void> NetServer::accept_loop(Listener& listener) {
  if (listener.is_passed) co_await adopt(listener);
  while (!listener.is_closed) {
    if (!storage::DescriptorReserve::refill()) {  // Files come first.
      co_await accept_failed(listener, Error(EMFILE, boost::system::system_category()));
      continue;
    }
    auto accepted = co_await listener.socket->accept();
    if (accepted) {
      co_await until_allowed(listener);
      if (options_.proxy_protocol.listeners.contains(listener.name())) {
        co_await expect_header(std::move(*accepted), listener);
      } else {
        co_await deal(std::move(*accepted), listener);
      }
    } else if (!listener.is_closed) {
      co_await accept_failed(listener, accepted.error());
    }
  }
}

Task<void> NetServer::accept_failed(Listener& listener, Error why) {
  const Instant now = acceptor_.clock().now();
  ++accept_failures_.not_logged;
  if (now >= accept_failures_.next_line_at) {
    log_warn("Accepting a connection failed", field("listener", listener.name()), field("error", why.message()),
             field("attempts", std::exchange(accept_failures_.not_logged, 0)));
    accept_failures_.next_line_at = now + kAcceptFailureLineInterval;
  }
  check_peers_urgently();
  co_await sleep_until(now + kAcceptRetry);
}

// Connections that a firewall has dropped would keep their places until connections.max.idle.ms.
void NetServer::check_peers_urgently() {
  const Instant now = acceptor_.clock().now();
  if (now < next_peer_check_ || is_stopping_[kBroker]) return;
  next_peer_check_ = now + kAcceptFailureLineInterval;
  for (const auto& home : homes_) {
    const auto check = [&open = home->open] {
      for (Connection& connection : open) connection.check_peer_urgently(kAcceptFailureLineInterval);
    };
    upkeep_.spawn("check the peers", run_on(home->shard, check));
  }
}

// Waits until the quota allows the accepted connection.  As in Kafka, the wait follows accept(): if the quota were
// checked first, another listener could take the last place in the meantime.  Further connections wait in the listen
// queue.
Task<void> NetServer::until_allowed(Listener& listener) {
  ConnectionQuota& quota = quota_of(listener.is_controller_listener);
  Shard& shard = acceptor_;
  const Instant now = shard.clock().now();
  const auto delay = quota.rate_delay(listener.name(), now);
  if (delay.count() > 0) {
    Sleep sleep(shard.timers(), now + delay);
    listener.sleeping = &sleep;
    co_await sleep;
    listener.sleeping = nullptr;
  }
  if (delay.count() <= 0 && quota.has_room(listener.name())) co_return;
  while (!listener.is_closed && !quota.has_room(listener.name())) co_await until_room();
  const std::chrono::nanoseconds blocked = shard.clock().now() - now;
  count_event(listener.name(), ChannelEvent::blocked_ns, static_cast<std::uint64_t>(blocked.count()));
}

Task<void> NetServer::until_room() {
  check_peers_urgently();
  return until_one_closes();
}

// Waits until a connection closes, the limits change, or the server stops.
Task<void> NetServer::until_one_closes() {
  Completion<bool> room;
  waiting_for_room_.push_back(&room);
  co_await room;
}

void NetServer::one_has_closed() {
  admission_.publish_room(quota_);
  for (Completion<bool>* room : std::exchange(waiting_for_room_, {})) room->complete(true);
}

void NetServer::visit_sessions(std::size_t shard, const std::function<void(const Session&)>& visit) const {
  for (const Connection& connection : homes_[shard]->open) visit(connection.session());
}

void NetServer::visit_listeners(const std::function<void(const Endpoint&, const SaslListener&)>& visit) const {
  for (const auto& listener : listeners_)
    if (!listener->is_closed) visit(listener->endpoint, listener->sasl);
}

std::int64_t NetServer::request_bytes(std::size_t shard) const { return homes_[shard]->requests.used(); }

void NetServer::set_limits(const ConnectionLimits& limits) {
  post([this, limits] {
    quota_.set_limits(limits);
    controller_quota_.set_limits(limits);
    one_has_closed();
    close_excess();
  });
}

void NetServer::set_ip_rates(const IpConnectionRates& rates) {
  post([this, rates] {
    quota_.set_ip_rates(rates);
    controller_quota_.set_ip_rates(rates);
  });
}

// A listener always keeps SASL, because its protocol does not change while it is open.
void NetServer::set_sasl_listeners(const std::map<std::string, SaslListener, std::less<>>& listeners) {
  post([this, listeners] {
    for (const auto& listener : listeners_) {
      const auto found = listeners.find(listener->name());
      if (listener->sasl != nullptr && found != listeners.end()) listener->sasl = found->second;
    }
  });
  for (const auto& home : homes_) {
    const auto tell = [&access = home->access, listeners] { access.set_sasl_listeners(listeners); };
    Shard::current()->tasks().spawn("change the logins", run_on(home->shard, tell));
  }
}

// Returns whether the connection may be served.  If not, the socket is closed, or held because its address opens too
// many connections.
bool NetServer::may_open(const ListeningSocket::Accepted& accepted, const Listener& listener) {
  if (listener.is_closed) {
    ::close(accepted.fd);
    return false;
  }
  ConnectionQuota& quota = quota_of(listener.is_controller_listener);
  const Instant now = acceptor_.clock().now();
  const auto throttle_time = quota.throttle_time(accepted.peer.host, now);
  if (throttle_time.count() > 0) {
    held_.hold(OwnedFd(accepted.fd), throttle_time);
    return false;
  }
  if (quota.opened(listener.name(), accepted.peer.host)) return true;
  if (refusals_pace_.admits(now)) {
    log_warn("Refused connection: too many connections from this address", field("client", accepted.peer.host),
             field("listener", listener.name()), field("not_logged_before", refusals_pace_.left_out()));
  }
  ::close(accepted.fd);
  return false;
}

// Reads the header of the PROXY protocol in a task of its own, so that a silent peer delays no other connection.
Task<void> NetServer::expect_header(ListeningSocket::Accepted accepted, Listener& listener) {
  if (!options_.proxy_protocol.trusts(accepted.peer.host))
    co_return refuse_proxied(accepted, listener, "the peer is not in muir.proxy.protocol.trusted.networks");
  while (!listener.is_closed && listener.before_header.size() >= kBeforeHeaderMax) co_await until_one_closes();
  if (listener.is_closed) co_return refuse_proxied(accepted, listener, {});
  listener.tasks.spawn("PROXY header", deal_after_header(std::move(accepted), listener));
}

Task<void> NetServer::deal_after_header(ListeningSocket::Accepted accepted, Listener& listener) {
  ProxyHeaderReader reader(acceptor_, accepted.fd);
  listener.before_header.push_back(reader);
  auto header = co_await reader.read(options_.proxy_protocol.timeout);
  if (header) {
    if (header->client) accepted.peer = std::move(*header->client);
    // Other connections may have taken the last place while the header was on its way.
    const ConnectionQuota& quota = quota_of(listener.is_controller_listener);
    while (!listener.is_closed && !quota.has_room(listener.name())) co_await until_room();
    co_await deal(std::move(accepted), listener);
  } else {
    refuse_proxied(accepted, listener, header.error());
  }
  const bool was_full = listener.before_header.size() >= kBeforeHeaderMax;
  listener.before_header.erase(listener.before_header.iterator_to(reader));
  if (was_full) one_has_closed();
}

// Closes a connection that has not named its client.  Logs the reason, if there is one.
void NetServer::refuse_proxied(const ListeningSocket::Accepted& accepted, const Listener& listener,
                               std::string_view why) {
  if (!why.empty() && header_refusals_limiter_.admits(acceptor_.clock().now())) {
    log_warn("Refused connection: the listener requires the PROXY protocol", field("why", why),
             field("peer", accepted.peer.host), field("listener", listener.name()),
             field("not_logged_before", header_refusals_limiter_.left_out()));
  }
  ::close(accepted.fd);
}

// Assigns a new or passed connection to a shard.  Only the data shards know tenants.
Task<void> NetServer::deal(ListeningSocket::Accepted accepted, const Listener& listener, PassedConnection* passed) {
  if (passed == nullptr && !may_open(accepted, listener)) co_return check_peers_urgently();
  set_socket_options(accepted.fd, options_.send_buffer_bytes, speaks_tls(listener.endpoint.security_protocol));
  const auto connection = std::make_shared<NewConnection>();
  Session& session = connection->session;
  session.connection_id = connections_made_++;
  session.opened_at = acceptor_.clock().now();
  session.listener_name = listener.name();
  session.security_protocol = listener.endpoint.security_protocol;
  session.is_controller_listener = listener.is_controller_listener;
  session.local_port = listener.endpoint.port;
  session.client_host = accepted.peer.host;
  session.client_port = accepted.peer.port;
  // On a PLAINTEXT listener every client is ANONYMOUS from the first byte.
  session.is_authenticated = session.security_protocol == SecurityProtocol::PLAINTEXT;
  if (listener.sasl != nullptr) session.sasl = std::make_shared<SaslSession>(listener.sasl);

  connection->fd = accepted.fd;
  const auto tls = tls_.get();
  connection->tls = tls->of(listener.name());
  if (connection->tls) connection->revocations = tls->trust_of(listener.name())->revocations;
  CHECK(speaks_tls(session.security_protocol) == (connection->tls != nullptr));
  if (passed != nullptr) connection->passed = std::move(*passed);

  const bool has_tenants = services_.tenants != nullptr && services_.tenants->has_listener(listener.name());
  if (has_tenants) admission_.prepare(session, quota_);
  if (listener.is_controller_listener && !has_tenants) co_return begin_serving(*homes_.back(), *connection);
  ShardChoice::Work serve_there = [this, connection](std::size_t shard) { begin_serving(*homes_[shard], *connection); };
  const bool is_served = co_await choice_.run(std::move(serve_there));
  if (is_served) co_return close_excess();
  if (refusals_pace_.admits(acceptor_.clock().now()))
    log_warn("Refused connection: no shard responds", field("client", accepted.peer.host),
             field("not_logged_before", refusals_pace_.left_out()));
  ::close(accepted.fd);
  quota_of(listener.is_controller_listener).closed(listener.name(), accepted.peer.host);
  one_has_closed();
}

void NetServer::begin_serving(ShardConnections& home, NewConnection& accepted) {
  auto& [fd, session, tls, revocations, passed] = accepted;
  auto transport = tls ? tls_transport(home.shard, fd, std::move(tls), home.tls) : plain_transport(home.shard, fd);
  use_handshake_queue(*transport, home.handshakes);
  if (revocations) reject_revoked(*transport, std::move(revocations));
  runner_.start(home, std::move(session), std::move(transport), passed ? &*passed : nullptr);
}

Task<void> NetServer::ended(std::unique_ptr<Connection> connection, Error why) {
  const Session& session = connection->session();
  const TenantSession::Origin* const origin = session.tenancy ? session.tenancy->delegated_from.get() : nullptr;
  const Ended ended{origin ? origin->listener_name : session.listener_name, origin ? origin->host : session.client_host,
                    session.is_controller_listener, why == NetErrc::too_many_connections};
  if (session.heartbeats_of != kNoNode && options_.heartbeats_ended && !is_stopping_[kController])
    options_.heartbeats_ended(session.heartbeats_of, session.heartbeat_epoch);
  if (options_.connection_ended && !session.is_controller_listener)
    co_await options_.connection_ended(session.connection_id);
  count_event(ended.listener_name, ChannelEvent::closed);
  log_debug("Connection closed", field("client", ended.ip), tenant_field(session), field("why", why.message()));
  connection.reset();
  const auto forget_it = [this, &ended] { return forget(ended); };
  co_await call(acceptor_, forget_it);
}

Task<void> NetServer::forget(const Ended& ended) {
  quota_of(ended.is_controller_listener).closed(ended.listener_name, ended.ip);
  if (ended.was_excess) --excess_closing_;
  forget_if_unused(ended.listener_name);
  one_has_closed();
  co_return;
}

void NetServer::close_excess() {
  if (is_closing_excess_ || is_stopping_[kBroker] || quota_.excess() == 0) return;
  is_closing_excess_ = true;
  upkeep_.spawn("close least active connections", close_least_active());
}

// Closes connections above max.connections.  There are too many when inter-broker connections are added, or when
// max.connections is reduced.
Task<void> NetServer::close_least_active() {
  while (!is_stopping_[kBroker] && quota_.excess() > 0) {
    const auto excess = static_cast<std::size_t>(quota_.excess());
    std::vector<ShardConnections::Inactive> candidates;
    std::vector<ShardConnections*> responsive;
    for (std::size_t shard = 0; shard < shards_.size(); ++shard)
      if (!choice_.is_late(shard)) responsive.push_back(homes_[shard].get());
    for (ShardConnections* const home : responsive) {
      const auto find = [&home, this, excess] { return home->least_active(quota_, excess); };
      const auto found = co_await call(home->shard, find);
      candidates.insert(candidates.end(), found.begin(), found.end());
    }
    std::ranges::sort(candidates, {}, &ShardConnections::Inactive::since);
    candidates.resize(std::min(candidates.size(), excess));
    std::set<std::uint64_t> ids;
    for (const auto& candidate : candidates) ids.insert(candidate.connection_id);
    int closed = 0;
    for (ShardConnections* const home : responsive) {
      const auto close = [&home, &ids] { return home->close_these(ids); };
      closed += co_await call(home->shard, close);
    }
    if (closed == 0) break;  // Only connections of the inter-broker listener are left.
    excess_closing_ += closed;
    log_info("Closed the least active connections: more than max.connections were open", field("closed", closed));
    while (!is_stopping_[kBroker] && excess_closing_ > 0) co_await until_one_closes();
  }
  is_closing_excess_ = false;
}

PassedListener& NetServer::handover_of(const std::string& listener_name) {
  const auto found = std::ranges::find(handover_->listeners, listener_name,
                                       [](const PassedListener& one) { return one.endpoint.listener_name; });
  CHECK(found != handover_->listeners.end());
  return *found;
}

Task<void> NetServer::stop_accepting(std::size_t kind) {
  if (std::exchange(is_stopping_[kind], true)) co_return;
  stopping_since_ = acceptor_.clock().now();
  if (handover_ != nullptr && kind == kBroker) handover_->paused_at = stopping_since_;
  std::vector<Listener*> closed;
  for (const auto& listener : listeners_) {
    if (listener->kind() != kind) continue;
    listener->close(handover_ != nullptr ? &handover_of(listener->name()).socket : nullptr);
    closed.push_back(listener.get());
  }
  one_has_closed();
  for (Listener* const listener : closed) co_await listener->tasks.close();
  if (kind == kBroker) co_await upkeep_.close();
  if (is_stopping_[kBroker]) co_await choice_.close();
  if (kind == kBroker) co_await runner_.stop_moves();
  held_.clear();
  for (const auto& listener : listeners_)
    if (handover_ != nullptr && listener->kind() == kind)
      handover_of(listener->name()).connections = std::move(listener->passed);
}

Task<std::int32_t> NetServer::drain(Kind kind, std::chrono::milliseconds patience) {
  const auto drain_there = [this, kind, patience] { return drain(kind, patience); };
  if (Shard::current() != &acceptor_) co_return co_await call(acceptor_, drain_there);
  const auto index = static_cast<std::size_t>(kind);
  const Clock& clock = acceptor_.clock();
  const Instant deadline = clock.now() + patience;
  co_await stop_accepting(index);
  for (;;) {
    DrainRound round{handover_ != nullptr, clock.now() < stopping_since_ + kLoginWaitMax};
    for (const auto& home : homes_) {
      const auto visit = [&home, index, &round] { return home->drain(index == kController, round); };
      co_await call(home->shard, visit);
    }
    for (auto& released : round.released) handover_of(released.first).connections.push_back(std::move(released.second));
    if (handover_ != nullptr) handover_->closed += round.closed;
    if (round.busy == 0 || clock.now() >= deadline) co_return round.busy;
    co_await sleep_until(clock.now() + kPollInterval);
  }
}

Task<void> NetServer::stop(Kind kind) {
  const auto stop_there = [this, kind] { return stop(kind); };
  if (Shard::current() != &acceptor_) co_return co_await call(acceptor_, stop_there);
  const auto index = static_cast<std::size_t>(kind);
  co_await stop_accepting(index);
  for (const auto& home : homes_) {
    ShardConnections* connections = home.get();
    co_await call(connections->shard, [connections, index] { return connections->close_all(index == kController); });
  }
}

}  // namespace muir::server
