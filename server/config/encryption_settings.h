#pragma once

#include <chrono>
#include <optional>
#include <string>
#include <vector>

#include "server/config/broker_config.h"

namespace muir::server {

// The keys `muir.encryption.*` of a broker: where the keys of encrypted tenants come from
// (docs/features/encryption.md).
struct EncryptionSettings {
  // Returns nothing if the broker has no key source.  Fails if it has two.
  static ConfigResult<std::optional<EncryptionSettings>> from(const BrokerConfig& config);

  std::string key_dir;                   // Exactly one of key_dir and key_command is not empty.
  std::vector<std::string> key_command;  // The program and its first arguments.
  std::chrono::milliseconds command_timeout{};
  std::chrono::milliseconds refresh_interval{};
  bool allows_old_plaintext = true;
};

// Returns whether a broker with this configuration can encrypt.
bool has_key_source(const BrokerConfig& config);

}  // namespace muir::server
