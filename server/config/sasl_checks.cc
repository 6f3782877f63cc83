#include "server/config/sasl_checks.h"

#include <fmt/format.h>

#include "server/config/listeners/sasl_oauth.h"

namespace muir::server {

ConfigResult<> check_keytabs(const BrokerConfig& config) {
  for (const auto& [name, sasl] : config.sasl_of_listener) {
    if (!sasl->kerberos) continue;
    const auto acquired = sasl->kerberos->acceptor->acquire();
    if (!acquired)
      return invalid_config(fmt::format("Listener {} cannot accept Kerberos tickets for {}: {}", name,
                                        sasl->kerberos->acceptor->principal(), acquired.error().reason));
  }
  return {};
}

ConfigResult<> check_token_claims(const BrokerConfig& config) {
  for (const auto& [listener, sasl] : config.sasl_of_listener) {
    if (!sasl->oauth) continue;
    if (auto checked = check_token_claims(ListenerKeys(config.given(), listener)); !checked) return checked;
  }
  return {};
}

}  // namespace muir::server
