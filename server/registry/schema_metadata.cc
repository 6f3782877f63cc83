#include "server/registry/schema_metadata.h"

#include <algorithm>
#include <ranges>
#include <set>

#include "server/schemas/json_text.h"
#include "wire/base/text.h"
#include "wire/codec/json_members.h"

namespace muir::server {

namespace {

namespace json = boost::json;

constexpr std::string_view kVersionProperty = "confluent:version";
constexpr std::string_view kMetadataSettings[] = {"defaultMetadata", "overrideMetadata", "defaultRuleSet",
                                                  "overrideRuleSet"};

json::value metadata_object(const std::string& text) { return read_json_text(text.empty() ? "{}" : text); }

// A rule is replaced by a later one with its name.
std::string identity_of_entry(const json::value& entry) {
  return entry.is_object() ? std::string(json_members::text(entry, "name")) : print_json(entry);
}

// Joins the maps and lists of `later` with those of `into`.  Skips null and empty members, which clients send.
void merge_metadata(json::object& into, const json::value* later) {
  if (later == nullptr || !later->is_object()) return;
  for (const auto& [key, value] : later->get_object()) {
    if (value.is_null() || value == json::object() || value == json::array()) continue;
    json::value& merged = into[key];
    if (merged.is_object() && value.is_object()) {
      for (const auto& member : value.get_object()) merged.get_object()[member.key()] = member.value();
      continue;
    }
    if (!merged.is_array() || !value.is_array()) {
      merged = value;
      continue;
    }
    std::set<std::string> replaced;
    for (const json::value& entry : value.get_array()) replaced.insert(identity_of_entry(entry));
    json::array entries;
    for (const json::value& entry : merged.get_array())
      if (!replaced.contains(identity_of_entry(entry))) entries.push_back(entry);
    entries.insert(entries.end(), value.get_array().begin(), value.get_array().end());
    merged = std::move(entries);
  }
}

// Returns the merged members without the property confluent:version.
json::object merged_metadata(const json::value* defaults, const std::string& own, const json::value* overrides) {
  const json::value parsed = metadata_object(own);
  json::object merged;
  for (const json::value* const one : {defaults, &parsed, overrides}) merge_metadata(merged, one);
  if (json::value* const properties = merged.if_contains("properties"); properties && properties->is_object()) {
    properties->get_object().erase(kVersionProperty);
    if (properties->get_object().empty()) merged.erase("properties");
  }
  return merged;
}

}  // namespace

std::string metadata_property(const std::string& metadata, std::string_view name) {
  return std::string(json_members::text(metadata_object(metadata).get_object()["properties"], name));
}

bool finds_metadata_of(const StoredSchema& wanted, const StoredSchema& stored) {
  const auto finds = [](const std::string& one, const std::string& other) {
    return one.empty() || one == other ||
           merged_metadata(nullptr, one, nullptr) == merged_metadata(nullptr, other, nullptr);
  };
  if (!finds(wanted.metadata, stored.metadata) || !finds(wanted.rule_set, stored.rule_set)) return false;
  if (wanted.metadata.empty() || wanted.metadata == stored.metadata) return true;
  const std::string version = metadata_property(wanted.metadata, kVersionProperty);
  return version.empty() || version == std::to_string(stored.version);
}

bool has_metadata_settings(const json::object& config) {
  return std::ranges::any_of(kMetadataSettings, [&](std::string_view key) { return config.contains(key); });
}

bool complete_metadata(StoredSchema& schema, const StoredSchema* latest, const json::object& config) {
  if (latest != nullptr && schema.metadata.empty()) schema.metadata = latest->metadata;
  if (latest != nullptr && schema.rule_set.empty()) schema.rule_set = latest->rule_set;
  const bool has_version = !metadata_property(schema.metadata, kVersionProperty).empty();
  if (!has_version && !has_metadata_settings(config)) return false;
  const auto complete = [&](std::string& text, std::string_view defaults, std::string_view overrides) {
    const json::object merged = merged_metadata(config.if_contains(defaults), text, config.if_contains(overrides));
    if (!text.empty() || !merged.empty()) text = print_json(merged, JsonOrder::sorted);
  };
  complete(schema.metadata, kMetadataSettings[0], kMetadataSettings[1]);
  complete(schema.rule_set, kMetadataSettings[2], kMetadataSettings[3]);
  return has_version;
}

void set_version_property(StoredSchema& schema) {
  json::object metadata = merged_metadata(nullptr, schema.metadata, nullptr);
  json::value& properties = metadata["properties"];
  if (!properties.is_object()) properties.emplace_object();
  properties.get_object()[kVersionProperty] = std::to_string(schema.version);
  schema.metadata = print_json(metadata, JsonOrder::sorted);
}

std::vector<std::string> reserved_fields_of(const StoredSchema& schema) {
  const std::string list = metadata_property(schema.metadata, "confluent:reserved");
  std::vector<std::string> names;
  for (const auto part : std::views::split(list, ','))
    if (const std::string_view name = trim({part.begin(), part.end()}); !name.empty()) names.emplace_back(name);
  std::ranges::sort(names);
  return names;
}

std::optional<std::string> repeated_rule_name(const StoredSchema& schema) {
  const json::value rules = metadata_object(schema.rule_set);
  for (const char* const list : {"migrationRules", "domainRules", "encodingRules"}) {
    std::set<std::string> names;
    for (const json::value& rule : json_members::list(rules, list))
      if (!names.insert(identity_of_entry(rule)).second) return identity_of_entry(rule);
  }
  return std::nullopt;
}

}  // namespace muir::server
