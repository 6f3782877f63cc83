#pragma once

#include "server/config/broker_config.h"

namespace muir::server {

// Every topic key that the topic or the broker has a value for, as text in the topic's units: the topic's own, else the
// broker's synonym.  Keys that neither has are absent: their default holds.
ConfigMap topic_layers(const ConfigMap& topic, const BrokerConfig& broker);

// Returns what a topic inherits for one key, in its units and from any synonym.  Nothing if the broker has none.
std::optional<std::string> inherited_topic_value(std::string_view topic_key, const BrokerConfig& broker);

// Returns the values that topics inherit from a broker that has described these keys.
ConfigMap topic_values_of_broker(const ConfigMap& described);

// Returns the value that a topic itself has for `key`, as Kafka prints it, or nothing if it has no valid one.  What is
// stored has the client's spelling, so code reads it only through this function or through TopicConfig.
std::optional<std::string> own_topic_value(std::string_view key, const ConfigMap& topic);

// What of a topic's stored settings is known and parses.
ConfigMap keep_valid_topic_configs(const ConfigMap& topic);

}  // namespace muir::server
