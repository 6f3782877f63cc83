#include "server/process/node/node_listeners.h"

#include <algorithm>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "server/broker/services/broker_services.h"
#include "server/broker/share/share_partitions.h"
#include "server/broker/share/share_services.h"
#include "server/config/reconfiguration.h"
#include "server/process/node/admission_digest.h"
#include "server/request/services.h"
#include "server/runtime/host_lookup.h"
#include "server/runtime/log.h"

namespace muir::server {
namespace {

// Most requests end within this time.  Those that wait in a coordinator end only when it stops.
constexpr std::chrono::milliseconds kFirstDrainMax{100};

// A new connection waits at least so long for a data shard, however short sessions are.
constexpr std::chrono::milliseconds kShardWaitMin{5000};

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

}  // namespace

NodeListeners::NodeListeners(SharedServer& shared)
    : shared_(shared),
      set_(shared.tls, shared.pool, shared.clock, shared.config),
      dynamic_tls_(shared.config, set_.tls_reload()) {}

ConfigResult<> NodeListeners::open(Services& services) {
  const BrokerConfig& config = *shared_.config;
  const bool is_upgrade = inherited_ != nullptr && !inherited_->listeners.empty();
  auto prepared = set_.prepare(config, !is_upgrade);
  if (!prepared) return prepared.error();
  dynamic_tls_.open(*std::exchange(shared_.stored_image, nullptr));
  shared_.publisher.subscribe(dynamic_tls_);
  NetServer::Options& options = *prepared;
  options.heartbeats_ended = heartbeats_ended_;
  options.listener_shard = &shared_.listener_shard;
  options.shard_wait_max = std::max(config.broker_session_timeout_ms, kShardWaitMin);
  if (services.has<BrokerServices>()) {
    SharePartitions* const shares = services.get<BrokerServices>().shares.partitions;
    options.connection_ended = [shares](std::uint64_t id) { return shares->connection_closed(id); };
  }
  set_.open(services, std::move(options));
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
  dynamic_.emplace(shared_, set_.net(), endpoints, inherited_);
  for (const Endpoint& endpoint : endpoints) {
    PassedListener passed;
    if (inherited_ != nullptr)
      passed = inherited_->take(endpoint, admission_digest(config, shared_.directories.cluster_id, endpoint));
    const auto port =
        set_.bind(config, endpoint, kind_of(endpoint, config) == NetServer::Kind::controller, std::move(passed));
    if (!port) return port.error();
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
    if (auto listening = set_.listen(endpoint, port); !listening) return listening;
  }
  return {};
}

Task<void> NodeListeners::start(NetServer::Kind kind) {
  watch_tls_files();
  if (kind == NetServer::Kind::controller) co_return set_.net().start(kind);
  co_await dynamic_->start();
}

Task<void> NodeListeners::reconfigure(std::shared_ptr<const BrokerConfig> config) {
  set_.publish(config);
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
    set_.net().keep_sockets(*passing_);
  }
  co_await set_.net().drain(NetServer::Kind::broker, std::min(kFirstDrainMax, set_.drain_timeout()));
}

Task<void> NodeListeners::stop(NetServer::Kind kind) {
  const std::int32_t busy = co_await set_.drain(kind);
  if (passing_ != nullptr) passing_->closed += busy;
  co_await set_.net().stop(kind);
}

}  // namespace muir::server
