#pragma once

#include <optional>
#include <string>
#include <string_view>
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
  std::vector<std::string> feature_is_off;   // Their protocol, SASL mechanism or feature is not enabled.
};

IneffectiveKeys find_ineffective_keys(const BrokerConfig& config, const ConfigMap& keys);

// One line for the log that names the keys of the file which are set and have no effect: those that this version does
// not use, those that no table has, and those with the prefix of a listener where that has no effect.  Nothing if all
// have one.  A value that is Kafka's default, or that of its sample file, is not named: it asks for nothing.
std::optional<std::string> name_ineffective_keys(const BrokerConfig& config);

// The same for the dynamic settings of `config`.  The line also names those that count only in the file, and those
// that are read at the start and differ from `at_start`.
std::optional<std::string> name_ineffective_dynamic_keys(const BrokerConfig& config, const BrokerConfig& at_start);

// Returns whether a key of a plug-in's Kafka client, without its prefix, is accepted and has no effect.
bool tunes_java_client(std::string_view key);

}  // namespace muir::server
