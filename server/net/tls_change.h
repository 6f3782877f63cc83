#pragma once

#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "server/net/current_tls.h"
#include "server/transport/client_stores.h"

namespace muir::server {

// What differs between the TLS that a process uses, and that of a configuration and its files.  A listener and this
// node's connections to the same listener of other nodes change together or not at all.  Other listeners are
// independent of them.
class TlsChange {
 public:
  // Decides which rules new stores have to meet.  Each includes the rules of the one before.
  enum class Occasion {
    start,    // The stores can be read.
    running,  // They have the names of the current ones, and two nodes that have them accept each other.
    request,  // On the inter-broker listener, a node that has them and one that has the current ones accept each other.
  };

  struct Refusal {
    bool is_unreadable = false;  // Otherwise the stores break a rule.
    ConfigError why;
  };

  // Reads the stores that have changed, and runs handshakes, so it blocks.
  TlsChange(const BrokerConfig& config, const CurrentTls& current, const Clock& clock, Occasion occasion);

  const std::vector<Refusal>& refusals() const { return refusals_; }      // At most one for each listener.
  const std::vector<std::string>& replaced() const { return replaced_; }  // The names of listeners.

  // Makes new connections use the stores that were not refused.
  void apply(CurrentTls& current) const;

 private:
  void add(const std::string& listener, const BrokerConfig& config, const CurrentTls& current, const Clock& clock,
           Occasion occasion);

  ListenerTls listeners_;
  std::vector<std::pair<std::shared_ptr<ClientStores>, ClientStores::VersionPtr>> clients_;
  std::vector<std::string> replaced_;
  std::vector<Refusal> refusals_;
};

}  // namespace muir::server
