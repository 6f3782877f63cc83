#pragma once

#include <optional>
#include <string>
#include <vector>

#include "server/config/broker_config.h"

namespace muir::server {

// The keys that are set and have no effect, by the reason.
struct IneffectiveKeys {
  std::vector<std::string> unused;           // This version does not use them.
  std::vector<std::string> foreign_classes;  // They name a Java class, and a built-in one is used instead.
  std::vector<std::string> unknown;          // No table has them.  A suggestion in brackets may follow the name.
  std::vector<std::string> no_listener;      // Their listener does not exist.
  std::vector<std::string> not_of_listener;  // They cannot be set for a single listener.
};

IneffectiveKeys find_ineffective_keys(const BrokerConfig& config, const ConfigMap& keys);

// One line for the log that names the keys of the file which are set and have no effect: those that this version does
// not use, those that no table has, and those with the prefix of a listener where that has no effect.  Nothing if all
// have one.  A value that is Kafka's default, or that of its sample file, is not named: it asks for nothing.
std::optional<std::string> name_ineffective_keys(const BrokerConfig& config);

}  // namespace muir::server
