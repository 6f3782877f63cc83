#include "server/config/topics/topic_values.h"

#include <charconv>
#include <limits>
#include <optional>

#include "server/config/files/config_text.h"
#include "server/config/keys/key_table.h"
#include "server/config/keys/old_settings.h"

namespace muir::server {
namespace {

// log.retention.hours and its like, in milliseconds; what would not fit stays at the largest.
std::string convert(const std::string& text, const TopicSynonym& synonym) {
  std::int64_t number = 0;
  if (synonym.factor == 1 || std::from_chars(text.data(), text.data() + text.size(), number).ec != std::errc())
    return text;
  std::int64_t product = 0;
  if (__builtin_mul_overflow(number, synonym.factor, &product)) product = std::numeric_limits<std::int64_t>::max();
  return std::to_string(product);
}

struct DescribedBrokerKeys {
  const ConfigMap& keys;

  std::optional<std::string> value(std::string_view key) const {
    const auto found = keys.find(key);
    return found == keys.end() ? std::nullopt : std::optional(found->second);
  }
};

template <class Broker>
std::optional<std::string> broker_value(std::string_view topic_key, const Broker& broker) {
  for (const TopicSynonym& synonym : synonyms_of_topic_key(topic_key)) {
    const auto text = broker.value(synonym.broker_key);
    if (!text) continue;
    const std::string converted = convert(*text, synonym);
    // Kafka reads every negative log.retention.* as "for ever".
    return topic_key == "retention.ms" && converted.starts_with('-') ? "-1" : converted;
  }
  return std::nullopt;
}

}  // namespace

ConfigMap topic_layers(const ConfigMap& topic, const BrokerConfig& broker) {
  ConfigMap layers;
  for (const ConfigKey& key : topic_keys()) {
    const auto own = topic.find(key.name);
    const auto text = own != topic.end() ? std::optional(own->second) : broker_value(key.name, broker);
    if (text) layers.emplace(key.name, *text);
  }
  return layers;
}

std::optional<std::string> inherited_topic_value(std::string_view topic_key, const BrokerConfig& broker) {
  return broker_value(topic_key, broker);
}

ConfigMap topic_values_of_broker(const ConfigMap& described) {
  ConfigMap values;
  for (const ConfigKey& key : topic_keys())
    if (const auto text = broker_value(key.name, DescribedBrokerKeys{described})) values.emplace(key.name, *text);
  return values;
}

std::optional<std::string> own_topic_value(std::string_view key, const ConfigMap& topic) {
  const auto own = topic.find(key);
  const ConfigKey* const row = own == topic.end() ? nullptr : find_topic_key(key);
  if (row == nullptr) return std::nullopt;
  const auto value = parse_value(*row, own->second);
  return value ? to_text(*value) : raised_value(key, own->second);
}

ConfigMap keep_valid_topic_configs(const ConfigMap& topic) {
  ConfigMap valid;
  for (const auto& [name, text] : topic)
    if (own_topic_value(name, topic)) valid.emplace(name, raised_value(name, text).value_or(text));
  return valid;
}

}  // namespace muir::server
