#pragma once

#include <string>
#include <string_view>

#include "server/config/keys/key_table.h"

namespace muir::server {

// What a configuration key does, in plain English with names in backquotes; empty for a key that no table has.  The
// texts of Apache Kafka's keys are in documentation/, those of our own in their rows.  Static lifetime.
std::string_view key_text(ResourceType resource, std::string_view key);

// key_text(), followed by what this version does differently.
std::string describe_key(ResourceType resource, const ConfigKey& key);

// The same for the name of a key that DescribeConfigs knows, with static lifetime; empty for another.
std::string_view documentation(ResourceType resource, std::string_view key);

}  // namespace muir::server
