#include "server/metadata/state/retention.h"

#include <algorithm>

#include <fmt/format.h>

#include "server/config/files/config_text.h"
#include "server/config/topics/topic_values.h"
#include "server/metadata/state/state_catalog.h"
#include "wire/base/java_integer.h"
#include "wire/base/text.h"

namespace muir::server {
namespace {

// The other synonyms are not dynamic.
constexpr std::pair<const char*, const char*> kRetentionKeys[] = {{"retention.ms", "log.retention.ms"},
                                                                  {"retention.bytes", "log.retention.bytes"},
                                                                  {"cleanup.policy", "log.cleanup.policy"}};

std::string_view inherited(std::string_view key, const DynamicConfigs& own, const DynamicConfigs& defaults) {
  for (const DynamicConfigs* const layer : {&own, &defaults})
    if (const auto found = layer->find(key); found != layer->end()) return found->second;
  return {};
}

bool has_policy(std::string_view word, const DynamicConfigs& own, const DynamicConfigs& defaults) {
  return to_lower(inherited("cleanup.policy", own, defaults)).find(word) != std::string::npos;
}

Retention limits_of(const DynamicConfigs& own, const DynamicConfigs& defaults) {
  const auto limit = [&](std::string_view key) {
    return std::max<std::int64_t>(parse_java_integer<std::int64_t>(trim(inherited(key, own, defaults))).value_or(-1),
                                  -1);
  };
  return {limit("retention.ms"), limit("retention.bytes")};
}

}  // namespace

Retention Retention::at_least(const Retention& other) const {
  const auto higher = [](std::int64_t a, std::int64_t b) { return a < 0 || b < 0 ? -1 : std::max(a, b); };
  return {higher(ms, other.ms), higher(bytes, other.bytes)};
}

Retention retention_of(const DynamicConfigs& own, const DynamicConfigs& defaults) {
  return has_policy("delete", own, defaults) ? limits_of(own, defaults) : Retention();
}

bool is_compacted(const DynamicConfigs& own, const DynamicConfigs& defaults) {
  return has_policy("compact", own, defaults);
}

DynamicConfigs defaults_of_file(const BrokerConfig& file) {
  DynamicConfigs defaults;
  for (const auto& [key, dynamic_key] : kRetentionKeys) defaults[key] = inherited_topic_value(key, file).value_or("");
  return defaults;
}

DynamicConfigs overridden_defaults(DynamicConfigs of_file, const DynamicConfigs& cluster,
                                   const DynamicConfigs& broker) {
  for (const auto& [key, dynamic_key] : kRetentionKeys)
    if (broker.contains(dynamic_key) || cluster.contains(dynamic_key))
      of_file[key] = inherited(dynamic_key, broker, cluster);
  return of_file;
}

DynamicConfigs higher_defaults(const DynamicConfigs& one, const DynamicConfigs& other) {
  const Retention limits = limits_of({}, one).at_least(limits_of({}, other));
  return {
      {"retention.ms", std::to_string(limits.ms)},
      {"retention.bytes", std::to_string(limits.bytes)},
      {"cleanup.policy", std::string(inherited("cleanup.policy", {}, has_policy("delete", {}, one) ? other : one))}};
}

ConfigResource file_defaults_resource(NodeId broker) {
  return {ConfigResourceType::TOPIC, fmt::format("{}{}", kDefaultsMark, broker.value)};
}

ConfigResource former_defaults_resource(NodeId broker) {
  return {ConfigResourceType::TOPIC, fmt::format("{}{}", kLoweredMark, broker.value)};
}

}  // namespace muir::server
