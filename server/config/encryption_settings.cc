#include "server/config/encryption_settings.h"

#include <sstream>

namespace muir::server {

ConfigResult<std::optional<EncryptionSettings>> EncryptionSettings::from(const BrokerConfig& config) {
  const auto duration = [&config](std::string_view key) {
    return std::chrono::milliseconds(std::stoll(config.value(key).value()));
  };
  EncryptionSettings settings;
  settings.key_dir = config.value("muir.encryption.key.dir").value_or("");
  std::istringstream command(config.value("muir.encryption.key.command").value_or(""));
  for (std::string word; command >> word;) settings.key_command.push_back(word);
  if (settings.key_dir.empty() && settings.key_command.empty()) return std::optional<EncryptionSettings>{};
  if (!settings.key_dir.empty() && !settings.key_command.empty())
    return invalid_config("Set either muir.encryption.key.dir or muir.encryption.key.command, not both");
  settings.command_timeout = duration("muir.encryption.key.command.timeout.ms");
  settings.refresh_interval = duration("muir.encryption.key.refresh.ms");
  settings.allows_old_plaintext = config.value("muir.encryption.allow.old.plaintext") == "true";
  return std::optional(std::move(settings));
}

bool has_key_source(const BrokerConfig& config) {
  const auto settings = EncryptionSettings::from(config);
  return settings && settings->has_value();
}

}  // namespace muir::server
