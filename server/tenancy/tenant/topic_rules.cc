#include "server/tenancy/tenant/topic_rules.h"

#include <algorithm>

#include <fmt/format.h>

#include "server/config/files/config_text.h"
#include "server/config/topics/topic_values.h"
#include "server/metadata/image/config_resource.h"
#include "wire/schema/alter_configs_request.h"
#include "wire/schema/incremental_alter_configs_request.h"

namespace muir::server {
namespace {

bool is_kept_from_tenants(std::string_view key, std::optional<std::string_view> value) {
  if (key == "preallocate") return to_lower(trim(value.value_or(""))) == "true";
  return key == "file.delete.delay.ms" || key == "internal.segment.bytes" ||
         key.ends_with(".replication.throttled.replicas");
}

bool has_setting(const ConfigMap& settings, std::string_view key, std::string_view value) {
  const auto found = settings.find(key);
  return found != settings.end() && found->second == value;
}

// Returns whether a setting has the value of the one that bounds it, as after resolve_conflicts().
bool is_at_its_bound(const ConfigMap& existing, const InheritedValues& inherited, std::string_view key) {
  constexpr std::pair<std::string_view, std::string_view> kBounds[] = {
      {"local.retention.bytes", "retention.bytes"},
      {"local.retention.ms", "retention.ms"},
      {"remote.copy.lag.bytes", "retention.bytes"},
      {"remote.copy.lag.bytes", "local.retention.bytes"},
      {"remote.copy.lag.ms", "retention.ms"},
      {"remote.copy.lag.ms", "local.retention.ms"},
      {"min.compaction.lag.ms", "max.compaction.lag.ms"}};
  return std::ranges::any_of(kBounds, [&](const auto& pair) {
    if (pair.first != key) return false;
    const auto own = existing.find(pair.second);
    return has_setting(
        existing, key,
        own != existing.end() ? std::string_view(own->second) : value_inherited_by_topic(inherited, pair.second));
  });
}

// A topic does not record who has chosen a value.  One that the host would have chosen counts as the host's.
TopicChoices earlier_choices(const ConfigMap& existing, const InheritedValues& inherited,
                             const TenantSettings& settings, const SettingViews& defaults) {
  TopicChoices choices;
  for (const auto& [key, value] : existing) {
    const auto of_host = defaults.find(key);
    const bool has_default = of_host != defaults.end() || settings.topic_defaults.contains(key);
    const bool is_of_host = (of_host != defaults.end() && of_host->second == value) ||
                            (has_default && is_at_its_bound(existing, inherited, key));
    (is_of_host ? choices.of_host : choices.of_client).emplace(key, value);
  }
  return choices;
}

// Tools copy whole descriptions.  A change that repeats the value of a key of the operator is left out, and not
// refused.
bool repeats_operators_value(const TenantSettings& settings, const InheritedValues& inherited,
                             const SettingChange& change) {
  if (!change.value || change.edits_list() || !is_kept_from_tenants(change.key, change.value)) return false;
  const auto own = settings.topic_defaults.find(change.key);
  if (own != settings.topic_defaults.end() && own->second == trim(*change.value)) return true;
  return value_inherited_by_topic(inherited, change.key) == trim(*change.value);
}

MaybeTopicRefusal check_topic_settings(const TenantSettings& settings, const InheritedValues& inherited,
                                       std::span<const SettingChange> changes) {
  if (auto refusal = check_sizes(changes)) return refusal;
  const bool is_compacted = std::ranges::any_of(changes, [](const SettingChange& change) {
    return change.key == "cleanup.policy" && !change.edits_list() && compacts(change.value.value_or(""));
  });
  for (const SettingChange& change : changes) {
    if (auto why = forbidden_topic_setting(change.key, change.value)) return TopicRefusal{std::move(*why)};
    if (!settings.topic_policy) continue;
    if (is_compacted && change.key == "remote.storage.enable" && to_lower(trim(change.value.value_or(""))) == "false")
      continue;
    auto refusal = change.edits_list() ? settings.topic_policy->check_list_edit(change.key)
                                       : settings.topic_policy->check(change.key, change.value, inherited);
    if (refusal) return refusal;
  }
  return std::nullopt;
}

// Returns the settings that the host adds to these changes: defaults, replacements of inherited values, and values that
// end a conflict with the client's.  `existing` is null for a new topic.
SettingViews settings_of_host(const TenantSettings& settings, const InheritedValues& inherited,
                              std::span<const SettingChange> changes, const ConfigMap* existing, bool replaces_all) {
  const TopicPolicy* const policy = settings.topic_policy.get();
  SettingViews defaults;
  for (const auto& [key, value] : settings.topic_defaults)
    if (existing == nullptr || has_setting(*existing, key, value)) defaults.emplace(key, value);
  if (policy != nullptr) defaults.merge(policy->replacements(inherited));
  TopicChoices choices =
      replaces_all ? TopicChoices{.of_host = defaults} : earlier_choices(*existing, inherited, settings, defaults);
  for (const SettingChange& change : changes) {
    if (change.edits_list()) continue;
    choices.of_host.erase(change.key);
    choices.of_client.erase(change.key);
    if (change.value || replaces_all) choices.of_client[change.key] = change.value.value_or("");
  }
  SettingViews added = resolve_conflicts(choices, inherited, policy);
  if (replaces_all) {
    added.merge(choices.of_host);
  } else {
    // To change these of a topic that has records would delete some.
    added.erase("cleanup.policy");
    added.erase("remote.storage.enable");
  }
  return added;
}

template <class Config>
MaybeTopicRefusal apply_setting_rules(const TenantSettings& settings, const InheritedValues& inherited,
                                      const ConfigMap* existing, std::vector<Config>& configs) {
  constexpr bool kReplacesAll = !requires(Config config) { config.config_operation; };
  std::erase_if(configs,
                [&](const Config& one) { return repeats_operators_value(settings, inherited, setting_change(one)); });
  const std::vector<SettingChange> changes = setting_changes(configs);
  if (auto refusal = check_topic_settings(settings, inherited, changes)) return refusal;
  for (const auto& [key, value] : settings_of_host(settings, inherited, changes, existing, kReplacesAll)) {
    std::erase_if(configs, [name = key](const Config& deleted) { return deleted.name == name; });
    configs.push_back({.name = key, .value = value});
  }
  return std::nullopt;
}

}  // namespace

ConfigResult<> check_topic_defaults(const TenantSettings& settings) {
  if (!settings.topic_policy) return {};
  const TopicPolicy& policy = *settings.topic_policy;
  auto refusal = policy.check_count(TopicPolicy::kPartitions, settings.num_partitions.value_or(kUseDefault));
  if (!refusal && settings.default_replication_factor)
    refusal = policy.check_count(TopicPolicy::kReplicationFactor, *settings.default_replication_factor);
  for (const auto& [key, value] : settings.topic_defaults)
    if (!refusal) refusal = policy.check(key, value);
  if (refusal) return invalid_config("A default of the tenant is not allowed: " + refusal->message);
  return {};
}

InheritedValues inherited_values(const BrokerConfig& broker) {
  return {topic_layers({}, broker), broker.num_partitions, broker.default_replication_factor};
}

MaybeTopicRefusal TopicAdmission::admit(NewTopic& topic) const {
  if (auto refusal = apply_setting_rules(settings, inherited, nullptr, topic.configs)) return refusal;
  const bool has_default_partitions = topic.assignments.empty() && topic.num_partitions == kUseDefault;
  if (has_default_partitions)
    topic.num_partitions = static_cast<std::int32_t>(settings.num_partitions.value_or(kUseDefault));
  if (topic.assignments.empty() && topic.replication_factor == kUseDefault)
    topic.replication_factor = static_cast<std::int16_t>(settings.default_replication_factor.value_or(kUseDefault));
  if (settings.topic_policy) settings.topic_policy->complete(inherited, topic);
  // With a limit the number is explicit, because the controller can have another default.
  if (const std::int64_t limit = settings.limits.partitions.value_or(0); has_default_partitions && limit > 0)
    topic.num_partitions = static_cast<std::int32_t>(std::min<std::int64_t>(
        limit, topic.num_partitions == kUseDefault ? inherited.partitions : topic.num_partitions));
  return settings.topic_policy ? settings.topic_policy->check_layout(topic) : std::nullopt;
}

MaybeTopicRefusal TopicAdmission::admit_growth(std::int64_t partitions, bool has_assignment) const {
  return settings.topic_policy ? settings.topic_policy->check_growth(partitions, has_assignment) : std::nullopt;
}

template <class Resource>
MaybeTopicRefusal TopicAdmission::admit_settings(Resource& resource, const ConfigMap& existing) const {
  const ConfigResourceType type = config_resource_type_of(resource.resource_type);
  if (type == ConfigResourceType::TOPIC) return apply_setting_rules(settings, inherited, &existing, resource.configs);
  return type == ConfigResourceType::GROUP ? check_sizes(setting_changes(resource.configs)) : std::nullopt;
}
template MaybeTopicRefusal TopicAdmission::admit_settings(wire::AlterConfigsRequest::AlterConfigsResource&,
                                                          const ConfigMap&) const;
template MaybeTopicRefusal TopicAdmission::admit_settings(wire::IncrementalAlterConfigsRequest::AlterConfigsResource&,
                                                          const ConfigMap&) const;

std::optional<std::string> exceeded_topic_limit(const TenantLimits& limits, TopicCounts existing, TopicCounts more) {
  if (more.topics > 0 && limits.topics && existing.topics + more.topics > *limits.topics)
    return fmt::format(
        "This cluster may have {} topics, and has {}. The limit is max.topics. Delete topics, or ask for a higher "
        "limit.",
        *limits.topics, existing.topics);
  const std::int64_t partitions = existing.partitions + more.partitions;
  if (limits.partitions && partitions > *limits.partitions)
    return fmt::format(
        "This cluster may have {} partitions, and would have {}. The limit is max.partitions. Delete topics, or ask "
        "for a higher limit.",
        *limits.partitions, partitions);
  return std::nullopt;
}

std::optional<std::string> forbidden_topic_setting(std::string_view key, std::optional<std::string_view> value) {
  if (!is_kept_from_tenants(key, value)) return std::nullopt;
  return fmt::format("Only the operator of this cluster can set {}.", key);
}

}  // namespace muir::server
