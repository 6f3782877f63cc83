#include "server/process/node/dynamic_listeners.h"

#include <algorithm>
#include <utility>

#include "server/config/reconfiguration.h"
#include "server/config/sasl_checks.h"
#include "server/process/node/admission_digest.h"
#include "server/process/start/start_refusals.h"
#include "server/request/login/strimzi/strimzi_start.h"
#include "server/runtime/log.h"

namespace muir::server {
namespace {

constexpr std::chrono::milliseconds kListenerChangePollInterval{1};

const Endpoint* endpoint_named(const std::vector<Endpoint>& endpoints, const std::string& name) {
  const auto found = std::ranges::find(endpoints, name, &Endpoint::listener_name);
  return found == endpoints.end() ? nullptr : &*found;
}

}  // namespace

ConfigResult<ListenerTls> load_added_listener(const BrokerConfig& config, const Endpoint& listener,
                                              const Clock& clock) {
  if (auto safe = check_added_listener(config, listener); !safe) return safe.error();
  const BrokerConfig alone = with_only_listener(config, listener);
  if (auto trusted = check_jvm_trust_store(alone); !trusted) return trusted.error();
  if (auto keytabs = check_keytabs(alone); !keytabs) return keytabs.error();
  if (auto files = check_strimzi_files(alone); !files) return files.error();
  return ListenerTls::load(alone, clock);
}

DynamicListeners::DynamicListeners(SharedServer& shared, NetServer& net, const std::vector<Endpoint>& bound,
                                   Handover* inherited)
    : shared_(shared), net_(net), inherited_(inherited), wanted_(shared.config), open_(bound) {
  std::erase_if(open_, [&](const Endpoint& one) { return is_fixed_listener(*shared.config, one.listener_name); });
}

void DynamicListeners::follow(ConfigPtr config) {
  const ConfigPtr before = std::exchange(wanted_, std::move(config));
  for (const Endpoint& endpoint : open_) {
    const Endpoint* const next = endpoint_named(wanted_->listeners, endpoint.listener_name);
    if (next == nullptr || next->security_protocol != endpoint.security_protocol)
      removed_.insert(endpoint.listener_name);
  }
  if (wanted_->listeners != before->listeners) warn_of_ignored_changes();
  has_work_ = true;
  if (!std::exchange(is_running_, true)) Shard::current()->tasks().spawn("follow dynamic listeners", run());
}

void DynamicListeners::warn_of_ignored_changes() const {
  const auto is_changed = [this](const Endpoint& one) { return std::ranges::count(wanted_->listeners, one) == 0; };
  for (const Endpoint& endpoint : shared_.config->listeners) {
    if (is_changed(endpoint) && is_fixed_listener(*shared_.config, endpoint.listener_name))
      log_warn("Ignored the dynamic change of a listener: change it in the file",
               field("listener", endpoint.listener_name));
  }
  for (const Endpoint& endpoint : open_) {
    if (is_changed(endpoint) && !removed_.contains(endpoint.listener_name))
      log_warn("Kept the address of an open listener: remove the listener and add it again",
               field("listener", endpoint.listener_name));
  }
}

Task<void> DynamicListeners::start() {
  // The settings on this node's disk, by which they were bound, may have been outdated.
  for (const Endpoint& endpoint : open_)
    if (std::ranges::count(wanted_->listeners, endpoint) == 0) removed_.insert(endpoint.listener_name);
  co_await close_removed();
  net_.start(NetServer::Kind::broker);
  co_await run();
  if (inherited_ != nullptr) std::exchange(inherited_, nullptr)->keep_only({});
}

Task<void> DynamicListeners::run() {
  while (std::exchange(has_work_, false)) {
    co_await close_removed();
    const ConfigPtr config = wanted_;
    for (const Endpoint& endpoint : config->broker_listeners) {
      const std::string& name = endpoint.listener_name;
      if (is_stopping_ || config != wanted_) break;
      if (is_fixed_listener(*shared_.config, name) || endpoint_named(open_, name) != nullptr) continue;
      const auto opened = co_await open(config, endpoint);
      if (opened) continue;
      log_error("Failed to add a listener", field("listener", name), field("host", endpoint.host),
                field("port", endpoint.port), field("why", opened.error().message));
    }
  }
  is_running_ = false;
}

Task<void> DynamicListeners::close_removed() {
  while (!removed_.empty() && !is_stopping_) {
    const std::string name = *removed_.begin();
    co_await close(name);
    log_info("Removed a listener", field("listener", name));
  }
}

Task<void> DynamicListeners::close(std::string name) {
  removed_.erase(name);
  std::erase_if(open_, [&name](const Endpoint& one) { return one.listener_name == name; });
  is_changing_net_ = true;
  co_await net_.remove(name);
  is_changing_net_ = false;
  shared_.tls.set(shared_.tls.get()->with_context_of(name, {}));
}

// Does nothing if the settings change in the meantime: run() then begins again.
Task<ConfigResult<>> DynamicListeners::open(ConfigPtr config, Endpoint endpoint) {
  const std::string& name = endpoint.listener_name;
  const bool is_inherited =
      inherited_ != nullptr && std::ranges::count(inherited_->listeners, endpoint, &PassedListener::endpoint) > 0;
  PassedListener listener;
  listener.endpoint = endpoint;
  const auto prepare = [&]() -> ConfigResult<ListenerTls> {
    auto loaded = load_added_listener(*config, endpoint, shared_.clock);
    if (!loaded || is_inherited) return loaded;
    auto socket = ListeningSocket::bind(endpoint);
    if (!socket) return invalid_config(socket.error().message());
    listener.socket = std::move(*socket);
    return loaded;
  };
  const auto tls = co_await shared_.pool.run(prepare);
  if (is_stopping_ || config != wanted_) co_return ConfigResult<>();
  if (!tls) co_return tls.error();
  if (is_inherited) listener = inherited_->take(endpoint, admission_of(*config, endpoint));

  const auto found = config->sasl_of_listener.find(name);
  const NetServer::SaslListener sasl = found == config->sasl_of_listener.end() ? nullptr : found->second;
  shared_.tls.set(shared_.tls.get()->with_context_of(name, *tls));
  open_.push_back(endpoint);
  is_changing_net_ = true;
  const auto port = co_await net_.add(listener, sasl);
  is_changing_net_ = false;
  if (!port) {
    co_await close(name);
    co_return invalid_config(port.error().message());
  }
  log_info("Added a listener", field("listener", name), field("protocol", to_text(endpoint.security_protocol)),
           field("host", endpoint.host), field("port", *port));
  co_return ConfigResult<>();
}

Task<void> DynamicListeners::stop() {
  is_stopping_ = true;
  while (is_changing_net_) co_await sleep_until(shared_.clock.now() + kListenerChangePollInterval);
}

// The next process takes the listeners of its file before it has applied dynamic settings.
std::string DynamicListeners::admission_of(const BrokerConfig& config, const Endpoint& endpoint) const {
  const bool is_in_file = std::ranges::count(shared_.config->listeners, endpoint) > 0;
  return admission_digest(is_in_file ? *shared_.config : config, shared_.directories.cluster_id, endpoint);
}

void DynamicListeners::list_in(Handover& handover) const {
  for (const Endpoint& endpoint : open_) {
    const bool keeps_connections = !removed_.contains(endpoint.listener_name);
    handover.listeners.push_back({endpoint, keeps_connections ? admission_of(*wanted_, endpoint) : ""});
  }
}

}  // namespace muir::server
