#include "server/proxy/links/link_follower.h"

#include <algorithm>
#include <utility>

#include "server/metadata/calls/link_json.h"
#include "server/proxy/listener_link.h"
#include "server/runtime/log.h"

namespace muir::server {
namespace {

using std::chrono::milliseconds;

std::size_t index_of(ProxySide side) { return static_cast<std::size_t>(side); }

// Clients and brokers choose parts of these lines, and operators print them.
std::string printable_line(std::string text) {
  constexpr std::size_t kLineBytesMax = 500;
  text.resize(std::min(text.size(), kLineBytesMax));
  std::ranges::replace_if(text, [](char c) { return c < ' ' || c > '~'; }, '?');
  return text;
}

// See ProxyPoll::user.
std::optional<std::string> forwarding_user(const RouteSettings& served, const RouteSettings& polled) {
  const auto identity = [](const RouteSettings& route) {
    return route.login ? std::tuple(route.login->mechanism, route.login->user, route.login->token_options)
                       : std::tuple<std::string, std::string, ConfigMap>();
  };
  if (served.passes_credentials) return "";
  if (served.bootstrap_servers == polled.bootstrap_servers && identity(served) == identity(polled)) return std::nullopt;
  if (!served.login) return served.security.has_tls ? "" : "ANONYMOUS";
  return served.login->password.empty() ? "" : served.login->user;
}

Task<void> visit_gate(ProxyServices& proxy, const std::string& listener,
                      const std::function<void(SwitchGate&)>& visit) {
  visit(proxy.of_this_shard().gates[listener]);
  co_return;
}

}  // namespace

LinkFollower::LinkFollower(ProxyServices& proxy, const std::vector<Shard*>& shards, RoutePtr route, bool is_serving)
    : proxy_(proxy),
      shards_(shards),
      clock_(shards.front()->clock()),
      route_(std::move(route)),
      listener_(route_->settings.listener.listener_name),
      link_(route_->settings.link->name),
      id_(route_->settings.link->proxy_id),
      decisions_(is_serving),
      gates_(decisions_.gate()),
      heard_at_(clock_.now()) {}

void LinkFollower::start() {
  log_info(gates_.is_open() ? "Following a link" : "Holding all requests until the link says which cluster is in use",
           field("link", link_), field("listener", listener_), field("id", id_));
  publish_status();
  tasks_.spawn("follow link", run());
}

// Before the first switch, new addresses may be those of another cluster, which has other versions.
void LinkFollower::reconfigure(RoutePtr route) {
  const std::size_t destination = index_of(ProxySide::destination);
  const bool has_moved =
      route->polled[destination]->settings.bootstrap_servers != route_->polled[destination]->settings.bootstrap_servers;
  route_ = std::move(route);
  if (!has_moved || gate() != GateState() || !decisions_.order() || decisions_.order()->generation > 0) return;
  decisions_ = SwitchDecisions(true);
  close_channels();
}

// One shard after the other, so that `visit` needs no lock.
Task<void> LinkFollower::visit_gates(const GateVisit& visit) {
  const auto there = [this, &visit] { return visit_gate(proxy_, listener_, visit); };
  for (Shard* shard : shards_) co_await call(*shard, there);
}

Task<void> LinkFollower::set_gates(GateState state) {
  if (gates_.is_open() && !state.is_open()) held_since_ = clock_.now();
  if (state.is_open() && held_since_)
    last_hold_ = std::chrono::ceil<milliseconds>(clock_.now() - *std::exchange(held_since_, std::nullopt));
  gates_ = state;
  const GateVisit set = [state](SwitchGate& one) { one.set(state); };
  co_await visit_gates(set);
  publish_status();
}

void LinkFollower::publish_status() {
  const bool is_undecided = gates_.mode == GateMode::stopped && !decisions_.follows_polled();
  proxy_.links.set(listener_, ListenerLinkStatus{link_, gates_, is_undecided, heard_at_, last_hold_});
}

Task<bool> LinkFollower::drain(Instant deadline) {
  bool is_drained = true;
  const GateVisit look = [&is_drained](SwitchGate& one) { is_drained = is_drained && one.is_drained(); };
  for (;; is_drained = true) {
    co_await visit_gates(look);
    if (is_drained || clock_.now() >= deadline) co_return is_drained;
    co_await sleep_until(clock_.now() + kDrainCheckInterval);
  }
}

void LinkFollower::close_channels() {
  for (const auto& channel : std::exchange(channels_, {}))
    if (channel) channel->close();
}

void LinkFollower::end_probe() {
  if (const auto channel = std::exchange(probing_, nullptr)) channel->close();
}

Task<void> LinkFollower::probe(std::shared_ptr<SideChannel> channel) {
  const std::string problem = co_await channel->probe();
  if (channel != probing_) co_return;
  end_probe();
  if (!problem.empty()) log_warn("Failed to prepare the switch", field("link", link_), field("why", problem));
  problem_ = printable_line(problem);
  is_applied_ = true;
  if (sleeping_ != nullptr) sleeping_->wake();
}

Task<void> LinkFollower::apply() {
  const GateState next = gate(), stopped{gates_.side, GateMode::stopped};
  const ProxyOrder order = *decisions_.order();
  end_probe();
  problem_.clear();
  is_applied_ = !next.collects_ids();
  if (next.side != gates_.side && gates_ != stopped) co_await set_gates(stopped);  // Shards never use both sides.
  if (next.side != gates_.side)
    route_to(next.side, route_)->cluster->take_over_from(*route_to(gates_.side, route_)->cluster, clock_.now());
  co_await set_gates(next);
  log_info("Applied the phase of the link", field("link", link_), field("listener", listener_),
           field("phase", boost::describe::enum_to_string(order.phase, "")), field("side", side_name(next.side)),
           field("generation", order.generation), field("holds", !next.is_open()));
  const ProxySide unused = other_side(next.side);
  // Until the next switch, the other cluster may be rebuilt with another id.
  if (next.mode == GateMode::open) route_to(unused, route_)->cluster->reset();
  if (next.mode != GateMode::watching || is_stopping_) co_return;
  probing_ = std::make_shared<SideChannel>(route_->probed[index_of(unused)], SideChannel::kSlownessOfChecks);
  tasks_.spawn("probe cluster", probe(probing_));
}

// A long list of uses is sent only after a change, for a switch, and now and then for a new driver.
Task<void> LinkFollower::describe_clients(ProxyPoll& request) {
  constexpr std::size_t kFewUses = 200;
  const Instant now = clock_.now();
  std::uint64_t version = 0;
  const GateVisit expire = [&](SwitchGate& one) {
    if (one.state().mode == GateMode::open) one.findings.activity.expire(now);
    version += one.findings.activity.version();
  };
  co_await visit_gates(expire);
  if (sent_use_count_ <= kFewUses || version != sent_uses_version_ || now >= uses_sent_at_ + kUsesInterval ||
      (gates_.mode == GateMode::watching && is_applied_))
    request.uses.emplace();
  request.knows_clients = true;
  const GateVisit describe = [&](SwitchGate& one) {
    one.findings.activity.describe(request, one.state().mode == GateMode::sealed, now);
  };
  co_await visit_gates(describe);
  const ProxySide side = decisions_.polled();
  request.user = forwarding_user(route_to(side, route_)->settings, route_->polled[index_of(side)]->settings);
  if (route_to(side, route_)->settings.writes_proxy_header) request.host = "";
  if (!request.uses) co_return;

  const GateVisit name = [&request](SwitchGate& one) { one.findings.activity.name_topics(request); };
  co_await visit_gates(name);
  std::ranges::sort(*request.uses);
  request.uses->erase(std::ranges::unique(*request.uses).begin(), request.uses->end());
  sent_uses_version_ = version;
  sent_use_count_ = request.uses->size();
  uses_sent_at_ = now;
}

Task<void> LinkFollower::consider_primary(ProxySide failed) {
  if (clock_.now() < heard_at_ + kStandbyPatience ||
      !decisions_.serve_without(failed, route_->settings.link->is_required))
    co_return;
  log_warn("Serving from the primary, because the standby does not respond", field("link", link_),
           field("listener", listener_), field("side", side_name(gate().side)));
  co_await set_gates(gate());
}

Task<ProxyPoll> LinkFollower::make_poll() {
  GateFindings all;
  const GateVisit collect = [&all, now = clock_.now()](SwitchGate& one) {
    one.findings.expire(now);
    for (const auto& [line, seen_at] : one.findings.old_clients) all.add_old_client(line, seen_at);
    for (const std::string& address : one.findings.addresses) all.add_address(address);
    if (one.state().mode != GateMode::sealed) return;
    for (const std::int64_t id : one.findings.producer_ids) all.add_producer_id(id);
  };
  co_await visit_gates(collect);
  ProxyPoll request;
  request.id = id_;
  request.incarnation = incarnation_;
  request.version = decisions_.version();
  request.wait_ms = is_applied_ && request.version >= 0 ? kPollWait.count() : 0;
  if (is_applied_ && decisions_.follows_polled()) request.applied = decisions_.order()->phase_version;
  request.problem = problem_;
  request.held_ms = last_hold_.count();
  request.addresses.assign(all.addresses.begin(), all.addresses.end());
  for (const auto& entry : all.old_clients) request.old_clients.push_back(printable_line(entry.first));
  if (all.producer_ids.size() > GateFindings::kProducerIdsMax) {
    request.problem =
        fmt::format("More than {} producers have written. Use a shorter --watch.", GateFindings::kProducerIdsMax);
  } else {
    request.producer_ids.assign(all.producer_ids.begin(), all.producer_ids.end());
  }
  co_await describe_clients(request);
  co_return request;
}

void LinkFollower::note_failure(ProxySide side, const std::string& why) {
  const bool is_expected = side == ProxySide::upstream && !decisions_.order();  // Most sources have no links.
  if (clock_.now() < next_warning_[index_of(side)]) return;
  next_warning_[index_of(side)] = is_expected ? Instant::max() : clock_.now() + kWarningInterval;
  log_line(is_expected ? LogLevel::kInfo : LogLevel::kWarn, "Failed to poll the link",
           {field("link", link_), field("listener", listener_), field("side", side_name(side)),
            field("holds", !gates_.is_open()), field("why", why)});
}

// Returns the least time from the beginning of this poll to that of the next one.
Task<milliseconds> LinkFollower::poll() {
  using Heard = SwitchDecisions::Heard;
  const ProxyPoll request = co_await make_poll();
  if (is_stopping_) co_return kPauseMin;
  const ProxySide side = decisions_.polled();
  const RoutePtr polled = route_->polled[index_of(side)];
  std::shared_ptr<SideChannel>& kept = channels_[index_of(side)];
  if (!kept || kept->route() != polled) kept = std::make_shared<SideChannel>(polled);
  if (const auto& other = channels_[index_of(other_side(side))]) other->disconnect();
  const auto channel = kept;
  const LinkCall link_call{link_, "poll", to_link_json(request)};
  const LinkReply reply = co_await channel->send(link_call, milliseconds(request.wait_ms));
  if (channel != kept) co_return kPauseMin;
  const auto order = reply ? from_link_json<ProxyOrder>(*reply) : LinkResult<ProxyOrder>(reply.error());
  // After a successful poll, a broker finds another one invalid only if the registration was replaced.
  if (!order && request.version >= 0 && order.error().is_invalid_call) {
    id_ = route_->settings.link->proxy_id + "-" + incarnation_;
    log_warn("Lost the registration: give each proxy its own muir.proxy.id", field("link", link_),
             field("why", order.error().message), field("new_id", id_));
    decisions_.lose_registration();
    co_await set_gates(gate());
    co_return kPauseMin;
  }
  if (!order) {
    decisions_.fail(order.error().is_final);
    note_failure(side, order.error().message);
    if (!order.error().is_final) co_await consider_primary(side);
    co_return backoff_.next();
  }
  may_be_registered_[index_of(side)] = true;
  const Heard heard = decisions_.hear(*order);
  if (heard == Heard::outdated || heard == Heard::misplaced) {
    channel->change_broker();
    note_failure(side, heard == Heard::outdated ? "the broker has an older state of the link than the proxy"
                                                : "by its generation, the link belongs to the other side");
    co_return backoff_.next();
  }
  backoff_.reset();
  heard_at_ = clock_.now();
  if (heard == Heard::new_phase) co_await apply();
  publish_status();
  if (order->version != request.version || request.wait_ms == 0) co_return milliseconds(0);
  channel->change_broker();  // This one may have lost contact with its controller.
  co_return kPauseMin;
}

Task<void> LinkFollower::run() {
  while (!is_stopping_) {
    const Instant began = clock_.now();
    const milliseconds interval = co_await poll();
    if (gates_.mode == GateMode::holding && !is_stopping_) {
      is_applied_ = co_await drain(clock_.now() + kBusyPollInterval);
      const GateState sealed{gates_.side, GateMode::sealed};
      if (is_applied_) co_await set_gates(sealed);
    }
    const Instant next = probing_ ? clock_.now() + kBusyPollInterval : began + interval;
    if (is_stopping_ || next <= clock_.now()) continue;
    Sleep sleep(Shard::current()->timers(), next);
    sleeping_ = &sleep;
    co_await sleep;
    sleeping_ = nullptr;
  }
}

void LinkFollower::stop() {
  is_stopping_ = true;
  end_probe();
  close_channels();
  if (sleeping_ != nullptr) sleeping_->wake();
}

Task<void> LinkFollower::close() { return tasks_.close(); }

Task<void> LinkFollower::finish_writes() {
  const GateState holding{gates_.side, GateMode::holding};
  if (gates_.is_open()) co_await set_gates(holding);
  if (gates_ == holding) co_await drain(clock_.now() + kStopWait);
}

Task<void> LinkFollower::leave() {
  constexpr int kAttemptsMax = 3;
  proxy_.links.set(listener_, std::nullopt);
  ProxyPoll request;
  request.id = id_;
  request.incarnation = incarnation_;
  request.is_leaving = true;
  may_be_registered_[index_of(decisions_.polled())] = true;  // The poll that stop() has ended may have registered it.
  for (std::size_t side = 0; side < may_be_registered_.size(); ++side) {
    if (!may_be_registered_[side]) continue;
    request.version = side == index_of(decisions_.polled()) ? decisions_.version() : -1;
    const LinkCall link_call{link_, "poll", to_link_json(request)};
    SideChannel channel(route_->polled[side]);
    const Instant deadline = clock_.now() + kStopWait;
    LinkReply reply = LinkError{};
    for (int i = 0; i < kAttemptsMax && !reply && !reply.error().is_final && clock_.now() < deadline; ++i)
      reply = co_await channel.send(link_call, milliseconds(0));
    if (reply || !decisions_.order()) continue;
    log_warn("Failed to unregister from the link: a switch needs --without-proxy", field("link", link_),
             field("id", id_), field("why", reply.error().message));
  }
}

}  // namespace muir::server
