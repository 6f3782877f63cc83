#pragma once

#include <chrono>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "server/config/broker_config.h"

namespace muir::server {

// The keys `muir.encryption.transit.auth.*`: how a broker gets a token by AppRole or Kubernetes.
struct TransitLogin {
  std::string url;
  std::string_view role_field;  // The names of the next two in the request.
  std::string_view secret_field;
  std::string role;
  std::string secret_file;
};

// The keys `muir.encryption.transit.*`: the transit engine of Vault or OpenBao.
struct TransitSettings {
  std::string url;  // Ends with the path of the engine, without a slash.
  std::string token_file;
  std::string ca_file;  // May be empty.
  std::string key_prefix;
  std::chrono::milliseconds timeout{};
  std::string renewal_url{};
  std::optional<TransitLogin> login{};  // Replaces token_file.
};

// The keys `muir.encryption.*` of a broker: where the keys of encrypted tenants come from
// (docs/features/encryption.md).
struct EncryptionSettings {
  // Returns nothing if the broker has no key source.  Fails if the keys are invalid or contradict each other.
  static ConfigResult<std::optional<EncryptionSettings>> from(const BrokerConfig& config);

  std::string key_dir;                   // At most one of key_dir and key_command is not empty.
  std::vector<std::string> key_command;  // The program and its first arguments.
  std::chrono::milliseconds command_timeout{};
  std::chrono::milliseconds refresh_interval{};
  bool allows_old_plaintext = true;
  std::optional<TransitSettings> transit{};
};

// Returns whether a broker with this configuration can encrypt.
bool has_key_source(const BrokerConfig& config);

}  // namespace muir::server
