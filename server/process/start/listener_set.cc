#include "server/process/start/listener_set.h"

#include <algorithm>
#include <utility>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "server/config/keys/key_table.h"
#include "server/config/keys/key_values.h"
#include "server/config/sasl_checks.h"
#include "server/process/start/authorizer_of.h"
#include "server/request/current_authorizer.h"
#include "server/request/login/strimzi/strimzi_start.h"
#include "server/request/services.h"
#include "server/runtime/host_lookup.h"
#include "server/runtime/log.h"

namespace muir::server {
namespace {

bool names_hosts(const std::map<std::string, std::int32_t, std::less<>>& overrides) {
  return std::ranges::any_of(overrides, [](const auto& entry) { return !is_numeric_host(entry.first); });
}

ConfigError cannot_listen(const Endpoint& endpoint, const Error& why) {
  return invalid_config(fmt::format("Cannot listen on {}://{}:{}: {}", endpoint.listener_name, endpoint.host,
                                    endpoint.port, why.message()));
}

}  // namespace

ConfigResult<NetServer::Options> ListenerSet::prepare(const BrokerConfig& config, bool may_fail_fast) {
  if (auto keytabs = check_keytabs(config); !keytabs) return keytabs.error();
  if (auto oauth = start_strimzi_handlers(config, may_fail_fast); !oauth) return oauth.error();
  const auto before = tls_.get();
  auto tls = ListenerTls::reload(config, *before, clock_);
  if (!tls) return tls.error();
  if (auto fits = tls->check_successor_of(*before); !fits) return fits.error();
  if (!net_) tls_.set(std::move(*tls));
  auto limits = prepared_limits_.limits_of(config);
  if (prepared_limits_.unknown_hosts().empty()) return NetServer::Options::from(config, std::move(limits));
  return invalid_config(fmt::format("max.connections.per.ip.overrides names hosts that do not resolve: {}",
                                    fmt::join(prepared_limits_.unknown_hosts(), ", ")));
}

void ListenerSet::open(Services& services, NetServer::Options options) {
  services_ = &services;
  limits_ = prepared_limits_;
  net_ = std::make_unique<NetServer>(services, services.shards, std::move(options));
}

ConfigResult<std::uint16_t> ListenerSet::bind(const BrokerConfig& config, const Endpoint& endpoint,
                                              bool is_of_controller, PassedListener passed) {
  const auto sasl = config.sasl_of_listener.find(endpoint.listener_name);
  const auto port = net_->bind(endpoint, is_of_controller,
                               sasl == config.sasl_of_listener.end() ? nullptr : sasl->second, std::move(passed));
  if (!port) return cannot_listen(endpoint, port.error());
  return *port;
}

ConfigResult<> ListenerSet::listen(const Endpoint& endpoint, std::uint16_t port) {
  const auto listening = net_->listen(endpoint.listener_name, port);
  if (!listening) return cannot_listen(endpoint, listening.error());
  return {};
}

void ListenerSet::watch_tls_files() {
  const auto interval = config_->muir_ssl_files_check_interval_ms;
  if (interval.count() > 0 && !std::exchange(is_watching_files_, true))
    Shard::current()->tasks().spawn("watch TLS files", tls_reload_.watch(interval));
}

// Runs in the background, because the metadata must not wait for a name server.
Task<void> ListenerSet::follow_limits() {
  is_following_limits_ = true;
  for (ConfigPtr config; config != config_;) {
    config = config_;
    if (limits_.needs_look_up(*config) && names_hosts(config->max_connections_per_ip_overrides)) {
      const auto look_up = [&] { return limits_.limits_of(*config); };
      co_await services_->pool.run(look_up);
      if (const auto& unknown = limits_.unknown_hosts(); !unknown.empty())
        log_warn("max.connections.per.ip.overrides names hosts that do not resolve: they get no limit of their own",
                 field("hosts", fmt::format("{}", fmt::join(unknown, ","))));
    }
    net_->set_limits(limits_.limits_of(*config));
  }
  is_following_limits_ = false;
}

void ListenerSet::publish(ConfigPtr config) {
  const ConfigPtr before = std::exchange(config_, std::move(config));
  if (!is_following_limits_) Shard::current()->tasks().spawn("apply connection limits", follow_limits());
  net_->set_sasl_listeners(config_->sasl_of_listener);
  const bool has_same_authorizer = before->super_users == config_->super_users &&
                                   before->allow_everyone_if_no_acl_found == config_->allow_everyone_if_no_acl_found;
  if (!has_same_authorizer && services_->has<CurrentAuthorizer>())
    services_->get<CurrentAuthorizer>().set(authorizer_of(*config_));
}

std::chrono::milliseconds ListenerSet::drain_timeout() const {
  const auto values = KeyValues::parse(muir_keys(), config_->effective());
  CHECK(values);  // BrokerConfig::load() has read the same keys.
  return values->milliseconds("muir.shutdown.drain.timeout.ms");
}

Task<std::int32_t> ListenerSet::drain(NetServer::Kind kind) {
  tls_reload_.stop();
  const std::int32_t busy = co_await net_->drain(kind, drain_timeout());
  if (busy > 0)
    log_warn("Closing connections that are busy after muir.shutdown.drain.timeout.ms", field("closed", busy));
  co_return busy;
}

}  // namespace muir::server
