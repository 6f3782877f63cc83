#pragma once

#include <chrono>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "auth/sasl/gss_acceptor.h"
#include "auth/sasl/jaas.h"
#include "auth/sasl/jwt.h"
#include "auth/sasl/kerberos_short_namer.h"
#include "auth/sasl/key_ring.h"
#include "auth/sasl/plain_exchange.h"
#include "server/config/keys/endpoint.h"
#include "server/config/keys/key_values.h"

namespace muir::server {

struct PlainVerifier;
struct StrimziHandler;

// How clients log in on one listener: what its keys, those of its mechanisms, and the broker's say.
struct SaslListenerConfig {
  struct Mechanism {
    std::optional<auth::JaasEntry> jaas;        // Secret.
    std::chrono::milliseconds max_reauth{};     // connections.max.reauth.ms; not positive: never.
    std::shared_ptr<StrimziHandler> strimzi{};  // If set, it replaces `oauth` or `plain_users`.
  };

  // Whose tokens OAUTHBEARER takes.
  struct OAuth {
    std::string jwks_url;  // sasl.oauthbearer.jwks.endpoint.url
    auth::JwtRules rules;
    std::shared_ptr<auth::KeyRing> keys;
    std::string trusted_pem{};  // The CAs that may certify jwks_url.  Empty: those of the system.
  };

  // As whom GSSAPI takes tickets, and who the clients are that show them.
  struct Kerberos {
    std::shared_ptr<const auth::GssAcceptor> acceptor;
    std::shared_ptr<const auth::KerberosShortNamer> names;
  };

  std::vector<std::string> enabled;  // As sasl.enabled.mechanisms names them.
  std::map<std::string, Mechanism, std::less<>> mechanisms;
  auth::PlainUsers plain_users;                   // Secret.
  std::shared_ptr<PlainVerifier> plain_verifier;  // For all other users of PLAIN; may be null.
  std::optional<OAuth> oauth;
  std::optional<Kerberos> kerberos;
  std::chrono::milliseconds failure_delay{};  // connection.failed.authentication.delay.ms

  const Mechanism* find(std::string_view mechanism) const {
    const auto at = mechanisms.find(mechanism);
    return at == mechanisms.end() ? nullptr : &at->second;
  }
};

// Reads the SASL settings of one listener.  `file` has the keys of the operator's own file.  Fails with
// Kind::unprotected on an unknown mechanism, and on a sasl.jaas.config that does not fit its mechanism; no error has a
// password.  `warnings` gets a line for what is allowed and unsafe.
ConfigResult<SaslListenerConfig> read_sasl_listener(const KeyValues& values, const ConfigMap& effective,
                                                    const ConfigMap& file, const Endpoint& endpoint,
                                                    std::vector<std::string>& warnings);

}  // namespace muir::server
