#include "server/process/node/node_listeners.h"

#include <algorithm>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "server/broker/services/broker_services.h"
#include "server/broker/share/share_partitions.h"
#include "server/broker/share/share_services.h"
#include "server/config/keys/key_table.h"
#include "server/config/keys/key_values.h"
#include "server/config/listeners/sasl_kerberos.h"
#include "server/config/reconfiguration.h"
#include "server/process/node/admission_digest.h"
#include "server/request/login/strimzi/strimzi_start.h"
#include "server/request/services.h"
#include "server/runtime/host_lookup.h"
#include "server/runtime/log.h"

namespace muir::server {
namespace {

// Most requests end within this time.  Those that wait in a coordinator end only when it stops.
constexpr std::chrono::milliseconds kFirstDrainMax{100};

// A new connection waits at least so long for a data shard, however short sessions are.
constexpr std::chrono::milliseconds kShardWaitMin{5000};

std::chrono::milliseconds drain_timeout(const BrokerConfig& config) {
  const auto values = KeyValues::parse(muir_keys(), config.effective());
  CHECK(values);  // BrokerConfig::load() has read the same keys.
  return values->milliseconds("muir.shutdown.drain.timeout.ms");
}

bool is_every_interface(const Endpoint& endpoint) { return endpoint.host.empty() || endpoint.host == "0.0.0.0"; }

// Returns the canonical host name of this machine, or nothing if no listener needs it.
std::string own_host_name(const BrokerConfig& config, const BrokerConfig& dynamic) {
  const bool is_needed = std::ranges::any_of(config.advertised_broker_listeners, is_every_interface) ||
                         std::ranges::any_of(dynamic.advertised_broker_listeners, is_every_interface) ||
                         std::ranges::any_of(config.advertised_controller_listeners, is_every_interface);
  if (!is_needed) return {};
  const std::string name = canonical_host_name();
  if (!is_known_host(name))
    log_warn("This machine's host name does not resolve: set advertised.listeners to an address that clients can reach",
             field("advertised", name));
  return name;
}

NetServer::Kind kind_of(const Endpoint& endpoint, const BrokerConfig& config) {
  const auto& of_controller = config.controller_listeners;
  const bool is_controller = std::ranges::find(of_controller, endpoint) != of_controller.end();
  return is_controller ? NetServer::Kind::controller : NetServer::Kind::broker;
}

bool names_hosts(const std::map<std::string, std::int32_t, std::less<>>& overrides) {
  return std::ranges::any_of(overrides, [](const auto& entry) { return !is_numeric_host(entry.first); });
}

ConfigError cannot_listen(const Endpoint& endpoint, const Error& why) {
  return invalid_config(fmt::format("Cannot listen on {}://{}:{}: {}", endpoint.listener_name, endpoint.host,
                                    endpoint.port, why.message()));
}

}  // namespace

NodeListeners::NodeListeners(SharedServer& shared)
    : shared_(shared),
      tls_reload_(shared.tls, shared.pool, shared.clock, shared.config),
      dynamic_tls_(shared.config, tls_reload_) {}

ConfigResult<> NodeListeners::open(Services& services) {
  const BrokerConfig& config = *shared_.config;
  if (auto keytabs = check_keytabs(config); !keytabs) return keytabs.error();
  const bool is_upgrade = inherited_ != nullptr && !inherited_->listeners.empty();
  if (auto oauth = start_strimzi_handlers(config, !is_upgrade); !oauth) return oauth;
  auto tls = ListenerTls::load(config, shared_.clock);
  if (!tls) return tls.error();
  shared_.tls.set(std::move(*tls));
  dynamic_tls_.open(*std::exchange(shared_.stored_image, nullptr));
  shared_.publisher.subscribe(dynamic_tls_);
  auto limits = limits_.limits_of(config);
  if (!limits_.unknown_hosts().empty()) {
    return invalid_config(fmt::format("max.connections.per.ip.overrides names hosts that do not resolve: {}",
                                      fmt::join(limits_.unknown_hosts(), ", ")));
  }
  auto options = NetServer::Options::from(config, std::move(limits));
  options.heartbeats_ended = heartbeats_ended_;
  options.listener_shard = &shared_.listener_shard;
  options.shard_wait_max = std::max(config.broker_session_timeout_ms, kShardWaitMin);
  if (services.has<BrokerServices>()) {
    SharePartitions* const shares = services.get<BrokerServices>().shares.partitions;
    options.connection_ended = [shares](std::uint64_t id) { return shares->connection_closed(id); };
  }
  net_ = std::make_unique<NetServer>(services, shared_.shards, std::move(options));
  host_name_ = own_host_name(config, *shared_.stored_config);
  return bind();
}

// Leaves out what dynamic settings have removed.  What they have added is opened last, and cannot fail the start.
ConfigResult<> NodeListeners::bind() {
  const BrokerConfig& config = *shared_.config;
  const std::vector<Endpoint>& stored = shared_.stored_config->listeners;
  std::vector<Endpoint> endpoints;
  for (const Endpoint& endpoint : config.listeners) {
    if (std::ranges::count(stored, endpoint) > 0 || is_fixed_listener(config, endpoint.listener_name))
      endpoints.push_back(endpoint);
    else
      shared_.tls.set(shared_.tls.get()->with_context_of(endpoint.listener_name, {}));
  }
  if (inherited_ != nullptr) {
    std::vector<Endpoint> kept = endpoints;
    for (const Endpoint& added : stored) {
      if (is_fixed_listener(config, added.listener_name)) continue;
      if (added.port == 0 || std::ranges::count(endpoints, added.port, &Endpoint::port) == 0) kept.push_back(added);
    }
    inherited_->keep_only(kept);  // Another listener may need the ports of the rest.
  }
  dynamic_.emplace(shared_, *net_, endpoints, inherited_);
  for (const Endpoint& endpoint : endpoints) {
    PassedListener passed;
    if (inherited_ != nullptr)
      passed = inherited_->take(endpoint, admission_digest(config, shared_.directories.cluster_id, endpoint));
    const auto sasl = config.sasl_of_listener.find(endpoint.listener_name);
    const auto port = net_->bind(endpoint, kind_of(endpoint, config) == NetServer::Kind::controller,
                                 sasl == config.sasl_of_listener.end() ? nullptr : sasl->second, std::move(passed));
    if (!port) return cannot_listen(endpoint, port.error());
    bound_.emplace_back(endpoint, *port);
  }
  return {};
}

std::vector<std::uint16_t> NodeListeners::ports() const {
  std::vector<std::uint16_t> ports;
  ports.reserve(bound_.size());
  for (const auto& [endpoint, port] : bound_) ports.push_back(port);
  // A dynamic listener may have the port of one that was removed.
  for (const Endpoint& endpoint : shared_.config->listeners)
    if (endpoint.port != 0 && std::ranges::count(ports, endpoint.port) == 0) ports.push_back(endpoint.port);
  return ports;
}

std::vector<Endpoint> NodeListeners::advertised(const std::vector<Endpoint>& configured) const {
  std::vector<Endpoint> endpoints = configured;
  for (Endpoint& endpoint : endpoints) {
    if (is_every_interface(endpoint)) endpoint.host = host_name_;
    if (endpoint.port != 0) continue;
    const auto bound =
        std::ranges::find(bound_, endpoint.listener_name, [](const auto& one) { return one.first.listener_name; });
    if (bound != bound_.end()) endpoint.port = bound->second;
  }
  return endpoints;
}

std::vector<Endpoint> NodeListeners::registered() const {
  std::vector<Endpoint> endpoints = shared_.config->advertised_broker_listeners;
  for (const Endpoint& added : shared_.stored_config->advertised_broker_listeners)
    if (added.port != 0 && !is_fixed_listener(*shared_.config, added.listener_name)) endpoints.push_back(added);
  return advertised(endpoints);
}

std::string NodeListeners::to_string() const {
  std::vector<std::string> listeners;
  listeners.reserve(bound_.size());
  for (const auto& [endpoint, port] : bound_)
    listeners.push_back(fmt::format("{}://{}:{}", endpoint.listener_name, endpoint.host, port));
  return fmt::format("{}", fmt::join(listeners, ","));
}

ConfigResult<> NodeListeners::listen(NetServer::Kind kind) {
  for (const auto& [endpoint, port] : bound_) {
    if (kind_of(endpoint, *shared_.config) != kind) continue;
    const auto listening = net_->listen(endpoint.listener_name, port);
    if (!listening) return cannot_listen(endpoint, listening.error());
  }
  return {};
}

void NodeListeners::watch_tls_files() {
  const auto interval = shared_.config->muir_ssl_files_check_interval_ms;
  if (interval.count() > 0 && !std::exchange(is_watching_files_, true))
    Shard::current()->tasks().spawn("watch TLS files", tls_reload_.watch(interval));
}

Task<void> NodeListeners::start(NetServer::Kind kind) {
  watch_tls_files();
  if (kind == NetServer::Kind::controller) co_return net_->start(kind);
  co_await dynamic_->start();
}

// Runs in the background, because the metadata must not wait for a name server.
Task<void> NodeListeners::follow_limits() {
  is_following_limits_ = true;
  while (next_limits_ != nullptr) {
    const auto config = std::move(next_limits_);
    if (limits_.needs_look_up(*config) && names_hosts(config->max_connections_per_ip_overrides)) {
      const auto look_up = [&] { return limits_.limits_of(*config); };
      co_await shared_.pool.run(look_up);
      if (const auto& unknown = limits_.unknown_hosts(); !unknown.empty())
        log_warn("max.connections.per.ip.overrides names hosts that do not resolve: they get no limit of their own",
                 field("hosts", fmt::format("{}", fmt::join(unknown, ","))));
    }
    net_->set_limits(limits_.limits_of(*config));
  }
  is_following_limits_ = false;
}

Task<void> NodeListeners::reconfigure(std::shared_ptr<const BrokerConfig> config) {
  next_limits_ = config;
  if (!is_following_limits_) Shard::current()->tasks().spawn("apply connection limits", follow_limits());
  net_->set_sasl_listeners(config->sasl_of_listener);
  dynamic_->follow(std::move(config));
  co_return;
}

Task<void> NodeListeners::begin_draining() {
  co_await dynamic_->stop();
  if (passing_ != nullptr) {
    const BrokerConfig& config = *shared_.config;
    for (const Endpoint& endpoint : config.listeners) {
      if (is_fixed_listener(config, endpoint.listener_name))
        passing_->listeners.push_back({endpoint, admission_digest(config, shared_.directories.cluster_id, endpoint)});
    }
    dynamic_->list_in(*passing_);
    net_->keep_sockets(*passing_);
  }
  co_await net_->drain(NetServer::Kind::broker, std::min(kFirstDrainMax, drain_timeout(*shared_.config)));
}

Task<void> NodeListeners::stop(NetServer::Kind kind) {
  tls_reload_.stop();
  const std::int32_t busy = co_await net_->drain(kind, drain_timeout(*shared_.config));
  if (busy > 0)
    log_warn("Closing connections that are busy after muir.shutdown.drain.timeout.ms", field("closed", busy));
  if (passing_ != nullptr) passing_->closed += busy;
  co_await net_->stop(kind);
}

}  // namespace muir::server
