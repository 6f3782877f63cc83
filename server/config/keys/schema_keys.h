#pragma once

#include <cstdint>
#include <span>

#include "server/config/files/config_error.h"
#include "server/config/keys/config_key.h"

namespace muir::server {

// The topic keys for the validation of records, sorted by name.  Kafka does not have them.
std::span<const ConfigKey> schema_topic_keys();
bool is_schema_topic_key(std::string_view name);

// The validation that the settings of a topic ask for.
struct ValidationRules {
  enum class Strategy : std::uint8_t { topic, record, topic_and_record };

  struct Part {
    bool operator==(const Part&) const = default;

    bool checks_id = false;
    bool checks_payload = false;
    Strategy strategy = Strategy::topic;
  };

  static ValidationRules of(const ConfigMap& topic);

  bool operator==(const ValidationRules&) const = default;

  Part key, value;
  bool only_counts = false;
};

}  // namespace muir::server
