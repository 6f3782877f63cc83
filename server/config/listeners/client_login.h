#pragma once

#include <memory>
#include <string>
#include <vector>

#include "server/config/files/config_error.h"

namespace muir::server {

class TokenSource;

// How a client of a broker logs in by SASL.
// Secret: never logged.
struct ClientLogin {
  std::string mechanism;  // PLAIN, SCRAM-SHA-256, SCRAM-SHA-512, GSSAPI or OAUTHBEARER.
  std::string user;       // For GSSAPI the Kerberos principal; empty: that of the ticket cache.
  std::string password;
  std::string keytab;                   // For GSSAPI; empty: the ticket cache has a ticket.
  std::string service_name;             // For GSSAPI: sasl.kerberos.service.name.
  ConfigMap token_options;              // For OAUTHBEARER: the options of the login module.
  std::shared_ptr<TokenSource> tokens;  // For OAUTHBEARER; load_client_login() sets it.
};

// Reads the login from the keys of Kafka's clients: sasl.mechanism, sasl.jaas.config and those of Kerberos.  Without
// sasl.jaas.config, the login module is that of the JAAS file that KAFKA_OPTS names, in the first of `sections` that it
// has.  The error message contains no secret.
ConfigResult<ClientLogin> read_client_login(const ConfigMap& keys, const std::vector<std::string>& sections);

}  // namespace muir::server
