#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>

#include "server/config/files/config_error.h"
#include "wire/http/http_call.h"

namespace muir::server {

// The keys opa.authorizer.*.
struct OpaSettings {
  std::string url;
  bool allows_on_error = false;
  std::size_t cache_size_max = 0;
  std::chrono::seconds cache_lifetime{};
  std::string trusted_pem;  // Empty: the system's authorities.
};

// The options strimzi.authorization.*.
struct KeycloakSettings {
  std::string token_endpoint;
  std::string client_id;
  std::string cluster_name;
  bool delegates_to_acls = false;
  bool reuses_grants = true;
  std::chrono::seconds refresh_period{};  // Not above zero: grants are not refreshed.
  std::chrono::seconds idle_time_max{};
  std::chrono::seconds gc_period{};
  std::size_t refresh_threads = 0;
  std::int32_t retries = 0;
  HttpCall call{};  // The parts that all calls have in common.
};

// At most one is set.
struct AuthorizerSettings {
  std::optional<OpaSettings> opa;
  std::optional<KeycloakSettings> keycloak;
};

// Reads the options of the remote authorizer that a node's file names, if any.  Fails on an unknown option of that
// authorizer.  Blocks while it reads a trust store, and contacts no server.
ConfigResult<AuthorizerSettings> read_authorizer_settings(const ConfigMap& keys);

}  // namespace muir::server
