#pragma once

#include <string>
#include <vector>

#include "server/config/container/environment_settings.h"
#include "server/config/keys/endpoint.h"

namespace muir::server {

// A listener in the variables of bitnami/kafka.
struct BitnamiListener {
  enum class Role : std::uint8_t { client, inter_broker, controller };

  std::string name;  // Upper case.
  SecurityProtocol protocol = SecurityProtocol::PLAINTEXT;
  Role role = Role::client;

  // Returns the name of a setting for this listener alone.
  std::string setting(std::string_view key) const;
};

// Returns the listeners of KAFKA_CFG_LISTENERS.  What is malformed there is reported when the settings are loaded.
std::vector<BitnamiListener> bitnami_listeners(const Environment& environment);

}  // namespace muir::server
