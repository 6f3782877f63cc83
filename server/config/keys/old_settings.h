#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "server/config/files/config_error.h"

// The settings that Kafka 3.9 accepts and Kafka 4 does not (docs/start/compatibility.md).
namespace muir::server {

// Unless this key is false, Muir accepts such settings, and the requests and logins of old clients.
inline constexpr std::string_view kOldClientsKey = "muir.old.clients.enable";

// A broker that serves old clients has this feature in its registration.  It is never finalized.
inline constexpr std::string_view kOldClientsFeature = "muir.old.clients";

bool is_removed_topic_key(std::string_view key);

// Returns the minimum of a key of topics or brokers if `text` is below it, and is valid in Kafka 3.9.
std::optional<std::string> raised_value(std::string_view key, std::string_view text);

// Changes the keys of a broker's file to what Kafka 4 accepts, and adds a warning for each change.
void adapt_old_settings(ConfigMap& given, std::vector<std::string>& warnings);

}  // namespace muir::server
