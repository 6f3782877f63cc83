#include "server/config/keys/schema_keys.h"

#include <algorithm>

#include "server/config/files/config_text.h"
#include "wire/base/text.h"

namespace muir::server {

namespace {

constexpr ConfigKey schema_flag(std::string_view name) {
  return {name, ConfigType::BOOLEAN, "false", any_value(), Importance::MEDIUM, Scope::cluster_wide};
}

constexpr ConfigKey schema_strategy(std::string_view name) {
  constexpr std::string_view kStrategies =
      "TopicNameStrategy,RecordNameStrategy,TopicRecordNameStrategy,"
      "io.confluent.kafka.serializers.subject.TopicNameStrategy,"
      "io.confluent.kafka.serializers.subject.RecordNameStrategy,"
      "io.confluent.kafka.serializers.subject.TopicRecordNameStrategy";
  return {name, ConfigType::STRING, "TopicNameStrategy", one_of(kStrategies), Importance::MEDIUM, Scope::cluster_wide};
}

constexpr ConfigKey kSchemaTopicKeys[] = {
    schema_flag("confluent.key.schema.validation"),          schema_strategy("confluent.key.subject.name.strategy"),
    schema_flag("confluent.value.schema.validation"),        schema_strategy("confluent.value.subject.name.strategy"),
    schema_flag("muir.key.schema.payload.validation"),       schema_flag("muir.schema.validation.count.only"),
    schema_flag("muir.value.schema.payload.validation"),     schema_flag("redpanda.key.schema.id.validation"),
    schema_strategy("redpanda.key.subject.name.strategy"),   schema_flag("redpanda.value.schema.id.validation"),
    schema_strategy("redpanda.value.subject.name.strategy"),
};

}  // namespace

std::span<const ConfigKey> schema_topic_keys() { return kSchemaTopicKeys; }

bool is_schema_topic_key(std::string_view name) {
  return std::ranges::binary_search(kSchemaTopicKeys, name, {}, &ConfigKey::name);
}

ValidationRules ValidationRules::of(const ConfigMap& topic) {
  ValidationRules rules;
  for (const auto& [name, text] : topic) {
    if (!is_schema_topic_key(name)) continue;
    Part& part = name.find(".key.") != std::string::npos ? rules.key : rules.value;
    if (trim(text).ends_with("RecordNameStrategy"))
      part.strategy = trim(text).ends_with("TopicRecordNameStrategy") ? Strategy::topic_and_record : Strategy::record;
    if (!equals_ignoring_case(trim(text), "true")) continue;
    (name.ends_with(".count.only") ? rules.only_counts : part.checks_id) = true;
    part.checks_payload |= name.ends_with(".payload.validation");
  }
  return rules;
}

}  // namespace muir::server
