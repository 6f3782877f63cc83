#pragma once

#include <optional>
#include <string_view>

#include "server/config/broker_config.h"

namespace muir::server {

// The values of authorizer.class.name that are built in.
inline constexpr std::string_view kStandardAuthorizer = "org.apache.kafka.metadata.authorizer.StandardAuthorizer";
inline constexpr std::string_view kOpaAuthorizer = "org.openpolicyagent.kafka.OpaAuthorizer";
inline constexpr std::string_view kKeycloakAuthorizer = "io.strimzi.kafka.oauth.server.authorizer.KeycloakAuthorizer";

inline constexpr std::string_view kOpaPrefix = "opa.authorizer.";
inline constexpr std::string_view kKeycloakPrefix = "strimzi.authorization.";

enum class RemoteAuthorizerKind { opa, keycloak };

// Returns the authorizer that `keys` name, if it asks a server.
std::optional<RemoteAuthorizerKind> remote_authorizer_of(const ConfigMap& keys);

// Returns whether the remote authorizer of `keys` reads the key `name`.
bool is_authorizer_key(const ConfigMap& keys, std::string_view name);

// Returns whether principal.builder.class is Strimzi's, whose principals carry the client's token.
bool has_oauth_principals(const ConfigMap& keys);

// Reads authorizer.class.name, and what StandardAuthorizer reads of the same file.  Fails on an entry of super.users
// that is no principal.
ConfigResult<> read_authorizer(const ConfigMap& effective, BrokerConfig& config);

}  // namespace muir::server
