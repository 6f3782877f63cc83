#include "server/net/tls_change.h"

#include <set>

#include <fmt/format.h>

#include "auth/tls/trial_handshake.h"

namespace muir::server {
namespace {

// The two uses of the stores of one listener.
struct Sides {
  ListenerTls::Context server;                    // Null if this node does not have the listener.
  std::shared_ptr<const auth::TlsClient> client;  // Null if it does not connect to that of other nodes.

  bool operator==(const Sides&) const = default;
};

ConfigResult<> check_handshake(const Sides& from, const Sides& to, const std::string& listener, std::string_view who) {
  const auto shaken = auth::try_handshake(from.client, to.server);
  if (shaken) return {};
  return invalid_request(
      fmt::format("On the listener {}, {}: {}. Add the new authority to the trust store of every node first, then "
                  "replace the key stores, and remove the old authority last",
                  listener, who, shaken.error().message));
}

ConfigResult<> check_rules(const Sides& before, const Sides& next, const std::string& listener, bool needs_overlap) {
  const auto same_names =
      next.server ? next.server->check_successor_of(*before.server) : next.client->check_successor_of(*before.client);
  if (!same_names) return invalid_request(same_names.error().message);
  if (!next.server || !next.client) return {};
  // A single node may not trust its own certificate, and one that has expired must be replaceable.
  if (!auth::try_handshake(before.client, before.server)) return {};
  auto fits = check_handshake(next, next, listener, "nodes with the new stores cannot connect to each other");
  if (!fits || !needs_overlap) return fits;
  fits = check_handshake(before, next, listener, "a node with the old stores cannot connect to one with the new");
  if (!fits) return fits;
  return check_handshake(next, before, listener, "a node with the new stores cannot connect to one with the old");
}

}  // namespace

TlsChange::TlsChange(const BrokerConfig& config, const CurrentTls& current, const Clock& clock, Occasion occasion)
    : listeners_(*current.get()) {
  std::set<std::string> names;
  for (const Endpoint& listener : config.listeners)
    if (listeners_.of(listener.listener_name)) names.insert(listener.listener_name);
  for (const auto& [name, stores] : current.clients()) names.insert(name);
  for (const std::string& name : names) {
    const std::size_t refused = refusals_.size();
    add(name, config, current, clock, occasion);
    // A store that cannot be used must not keep a revoked certificate valid.
    if (refusals_.size() > refused) listeners_ = listeners_.with_revocations(name, config);
  }
}

void TlsChange::add(const std::string& listener, const BrokerConfig& config, const CurrentTls& current,
                    const Clock& clock, Occasion occasion) {
  auto listeners = listeners_.with_reloaded(listener, config, clock);
  if (!listeners) return refusals_.push_back({true, listeners.error()});
  Sides before{listeners_.of(listener), nullptr}, next{listeners->of(listener), nullptr};
  const auto stores = current.clients().find(listener);
  ClientStores::VersionPtr version;
  if (stores != current.clients().end()) {
    before.client = stores->second->get()->client;
    auto read = stores->second->read(client_tls_settings(config, listener));
    if (!read) return refusals_.push_back({true, cannot_set_up_client(listener, read.error())});
    version = std::move(*read);
    next.client = version->client;
  }
  if (next == before) return;
  if (occasion != Occasion::start) {
    const bool needs_overlap = occasion == Occasion::request && listener == config.inter_broker_listener_name;
    const auto fits = check_rules(before, next, listener, needs_overlap);
    if (!fits) return refusals_.push_back({false, fits.error()});
  }
  listeners_ = std::move(*listeners);
  if (version) clients_.emplace_back(stores->second, std::move(version));
  replaced_.push_back(listener);
}

void TlsChange::apply(CurrentTls& current) const {
  if (replaced_.empty() && refusals_.empty()) return;
  current.set(listeners_);
  for (const auto& [stores, version] : clients_) stores->set(version);
}

}  // namespace muir::server
