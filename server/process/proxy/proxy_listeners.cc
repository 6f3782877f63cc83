#include "server/process/proxy/proxy_listeners.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "server/config/listeners/sasl_kerberos.h"
#include "server/net/current_tls.h"
#include "server/request/login/strimzi/strimzi_start.h"

namespace muir::server {
namespace {

ConfigError cannot_listen_for_route(const RouteSettings& route, std::uint16_t port, const Error& why) {
  const Endpoint& listener = route.listener;
  const std::string_view remedy =
      port == listener.port ? "" : "; it is a broker's port, see muir.proxy.broker.first.port and muir.proxy.node.ids";
  return invalid_config(fmt::format("Cannot listen on {}://{}:{}: {}{}", listener.listener_name, listener.host, port,
                                    why.message(), remedy));
}

}  // namespace

ConfigResult<> ProxyListeners::open() {
  auto tls = ListenerTls::load(services_.config, services_.clock);
  if (!tls) return tls.error();
  services_.get<CurrentTls>().set(std::move(*tls));
  auto options = NetServer::Options::from(services_.config, {});
  options.send_buffer_bytes = services_.config.socket_send_buffer_bytes;  // A proxy copies what it sends, as TLS does.
  net_ = std::make_unique<NetServer>(services_, services_.shards, std::move(options));
  return {};
}

ConfigResult<ConnectionLimits> ProxyListeners::prepare(const BrokerConfig& config) {
  if (auto keytabs = check_keytabs(config); !keytabs) return keytabs.error();
  if (auto oauth = start_strimzi_handlers(config, bound_.empty()); !oauth) return oauth.error();
  const auto before = services_.get<CurrentTls>().get();
  const auto tls = ListenerTls::reload(config, *before, services_.clock);
  if (!tls) return tls.error();
  if (auto fits = tls->check_successor_of(*before); !fits) return fits.error();
  auto limits = limits_.limits_of(config);
  if (limits_.unknown_hosts().empty()) return limits;
  return invalid_config(fmt::format("max.connections.per.ip.overrides names hosts that do not resolve: {}",
                                    fmt::join(limits_.unknown_hosts(), ", ")));
}

ConfigResult<> ProxyListeners::bind(const ProxySettings& settings) {
  const auto& logins = settings.config->sasl_of_listener;
  for (const RouteSettings& route : settings.routes) {
    Endpoint endpoint = route.listener;
    const auto sasl = logins.find(endpoint.listener_name);
    for (const std::uint16_t port : route.addresses.ports()) {
      if (bound_.contains({endpoint.listener_name, port})) continue;
      endpoint.port = port;
      const auto bound = net_->bind(endpoint, false, sasl == logins.end() ? nullptr : sasl->second);
      if (!bound) return cannot_listen_for_route(route, port, bound.error());
      const auto listening = net_->listen(endpoint.listener_name, port);
      if (!listening) return cannot_listen_for_route(route, port, listening.error());
      bound_.emplace(endpoint.listener_name, port);
    }
  }
  return {};
}

void ProxyListeners::start() {
  const auto interval = services_.config.muir_ssl_files_check_interval_ms;
  if (interval.count() > 0 && !std::exchange(is_watching_files_, true))
    Shard::current()->tasks().spawn("watch TLS files", tls_reload_.watch(interval));
  net_->start(NetServer::Kind::broker);
}

Task<void> ProxyListeners::reconfigure(std::shared_ptr<const BrokerConfig> config, ConnectionLimits limits) {
  net_->set_limits(limits);
  net_->set_sasl_listeners(config->sasl_of_listener);
  co_await tls_reload_.reload(config);
}

Task<void> ProxyListeners::stop() {
  tls_reload_.stop();
  co_await net_->stop(NetServer::Kind::broker);
}

}  // namespace muir::server
