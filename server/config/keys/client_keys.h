#pragma once

#include <optional>
#include <string>

#include "server/config/files/config_error.h"

namespace muir::server {

// The settings of a Kafka client.
struct ClientKeys {
  const ConfigMap& map;

  std::optional<std::string> optional(const std::string& key) const {
    const auto found = map.find(key);
    if (found == map.end() || found->second.empty()) return std::nullopt;
    return found->second;
  }
  std::string text(const std::string& key, const std::string& otherwise) const {
    const auto found = map.find(key);
    return found == map.end() ? otherwise : found->second;
  }
};

}  // namespace muir::server
