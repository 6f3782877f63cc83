#pragma once

#include <span>
#include <string>
#include <string_view>

#include "server/config/files/config_error.h"
#include "server/config/keys/config_key.h"

namespace muir::server {

// The settings of the Kafka client that a plug-in has inside the broker.
// Secret: never logged.
struct PluginClientConfig {
  // Reads the keys that begin with `prefix`, except the plug-in's `own_keys`.  Keys that tune the Java client's buffers
  // and retries are accepted and have no effect.  Fails for other keys that are not implemented.  `defaults` has no
  // prefix; bootstrap.servers is required unless it is there.
  static ConfigResult<PluginClientConfig> read(const ConfigMap& given, std::string_view prefix,
                                               std::span<const ConfigKey> own_keys, ConfigMap defaults);

  std::string prefix;
  ConfigMap keys;  // Without the prefix.
};

// Returns the error for a key of a plug-in that is not implemented.  It has no value, which may be a secret.
ConfigError unsupported_plugin_key(std::string_view key);

}  // namespace muir::server
