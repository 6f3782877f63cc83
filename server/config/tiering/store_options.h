#pragma once

#include <string>
#include <string_view>

#include "server/config/broker_config.h"
#include "server/config/keys/key_values.h"

namespace muir::server {

inline constexpr const char* kAivenGcsBackend = "io.aiven.kafka.tieredstorage.storage.gcs.GcsStorage";

// The options of Aiven's plug-in.  Keys are named without their prefix.
struct StoreOptions {
  // Fails for an invalid value, and for a key that is unknown or not supported.
  static ConfigResult<StoreOptions> read(const BrokerConfig& config);

  // Returns an empty text for a key that is not set.
  std::string text(std::string_view key) const;
  // Returns the whole name of the key, followed by `problem`.
  ConfigError error(std::string_view key, std::string_view problem) const;

  std::string prefix;
  ConfigMap given;
  KeyValues values;
  bool has_google_url = false;  // muir.tiered.url begins with gs://.
};

}  // namespace muir::server
