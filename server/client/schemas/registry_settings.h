#pragma once

#include <array>
#include <string>
#include <string_view>
#include <vector>

#include "server/config/files/config_error.h"

namespace muir::server {

// The address of a schema registry with Confluent's API, and the credentials for it.
struct RegistrySettings {
  // The keys of a client file that read() uses.  They have the names of Confluent's serializers.
  static constexpr std::array<std::string_view, 10> kKeys{"schema.registry.url",
                                                          "basic.auth.credentials.source",
                                                          "basic.auth.user.info",
                                                          "schema.registry.basic.auth.credentials.source",
                                                          "schema.registry.basic.auth.user.info",
                                                          "bearer.auth.credentials.source",
                                                          "bearer.auth.token",
                                                          "schema.registry.bearer.auth.token",
                                                          "schema.registry.ssl.ca.location",
                                                          "schema.registry.timeout.ms"};

  std::vector<std::string> urls;  // Without credentials and without a final slash.  Empty if there is no registry.
  std::string authorization;      // An HTTP header with its CR LF, or empty.  A secret.
  std::string trusted_pem;        // Empty: the authorities of the system.
  int timeout_ms = 3000;          // For one schema with its references, at each URL.

  // A URL may contain USER:PASSWORD@.  Fails for every other key that begins with "schema.registry.", if there is a
  // URL.  Errors contain no secret.  Blocks to read the file of authorities.
  static ConfigResult<RegistrySettings> read(const ConfigMap& keys);
};

}  // namespace muir::server
