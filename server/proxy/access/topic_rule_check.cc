#include "server/proxy/access/topic_rule_check.h"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include "server/proxy/access/upstream_lookup.h"
#include "server/tenancy/tenant/tenant.h"
#include "server/tenancy/tenant/topic_rules.h"
#include "wire/base/java_integer.h"
#include "wire/schema/alter_configs_request.h"
#include "wire/schema/incremental_alter_configs_request.h"

namespace muir::server {
namespace {

using NewSetting = wire::CreateTopicsRequest::CreatableTopicConfig;

constexpr std::string_view kInSyncKey = "min.insync.replicas";

MaybeTopicRefusal refusal_without_defaults() {
  return TopicRefusal{"Failed to read the defaults for the topics of this cluster.",
                      wire::ErrorCode::REQUEST_TIMED_OUT};
}

// Before Kafka 3.7, a topic with fewer replicas than min.insync.replicas rejects all records with acks=all.
void fit_in_sync_replicas(RequestContext& ctx, const InheritedValues& inherited,
                          wire::CreateTopicsRequest::CreatableTopic& topic) {
  const auto own = std::ranges::find(topic.configs, kInSyncKey, &NewSetting::name);
  const std::string_view value =
      own == topic.configs.end() ? value_inherited_by_topic(inherited, kInSyncKey) : own->value.value_or("");
  if (topic.replication_factor < 1 || parse_java_integer<std::int32_t>(value) <= topic.replication_factor) return;
  const std::string_view replicas = ctx.keep(std::to_string(topic.replication_factor));
  const auto& policy = ctx.session().tenant->settings().topic_policy;
  if (policy && policy->check(kInSyncKey, replicas)) return;
  if (own != topic.configs.end()) topic.configs.erase(own);
  topic.configs.push_back({.name = kInSyncKey, .value = replicas});
}

MaybeTopicRefusal apply_to_streams_topic(const TopicPolicy& policy, const InheritedValues& inherited,
                                         TopicRuleCheck::StreamsTopic& topic) {
  TopicChoices choices{.of_host = policy.replacements(inherited)};
  for (const auto& setting : topic.topic_configs) {
    if (auto refusal = policy.check(setting.key, setting.value, inherited)) return refusal;
    choices.of_client.emplace(setting.key, setting.value);
    choices.of_host.erase(setting.key);
  }
  SettingViews added = resolve_conflicts(choices, inherited, &policy);
  added.merge(choices.of_host);
  for (const auto& [key, value] : added) topic.topic_configs.push_back({key, value});
  const std::int32_t replicas =
      policy.replacement_of_count(TopicPolicy::kReplicationFactor, inherited.replication_factor);
  if (topic.replication_factor <= 0 && replicas != kUseDefault)
    topic.replication_factor = static_cast<std::int16_t>(replicas);
  if (auto refusal = policy.check_count(TopicPolicy::kPartitions, topic.partitions)) return refusal;
  return policy.check_count(TopicPolicy::kReplicationFactor, topic.replication_factor);
}

}  // namespace

const TopicPolicy* TopicRuleCheck::policy() const {
  const Tenant* const tenant = ctx_.session().tenant;
  return tenant == nullptr ? nullptr : tenant->settings().topic_policy.get();
}

// Without rules, Kafka's defaults are good enough if those of the cluster cannot be read.
Task<void> TopicRuleCheck::look_up_inherited(bool has_settings) {
  if (inherited_) co_return;
  if (policy() == nullptr) inherited_.emplace();
  if (policy() == nullptr && !has_settings && ctx_.session().tenant->settings().topic_defaults.empty()) co_return;
  CreationDefaults defaults = co_await look_up_creation_defaults(services_);
  if (defaults.topic_settings)
    inherited_ = {std::move(*defaults.topic_settings), defaults.num_partitions, defaults.replication_factor};
}

Task<void> TopicRuleCheck::apply(wire::CreateTopicsRequest& request) {
  if (ctx_.session().tenant == nullptr || request.topics.empty()) co_return;
  const auto has_choices = [](const auto& topic) { return !topic.configs.empty() || topic.replication_factor > 0; };
  co_await look_up_inherited(std::ranges::any_of(request.topics, has_choices));
  const TenantSettings& settings = ctx_.session().tenant->settings();
  for (auto& topic : request.topics) {
    if (ctx_.budget.is_spent(2 + topic.configs.size())) co_await ctx_.budget.next();
    const bool has_chosen_in_sync = std::ranges::count(topic.configs, kInSyncKey, &NewSetting::name) > 0;
    deny(topic.name, inherited_ ? apply_topic_rules(settings, *inherited_, topic) : refusal_without_defaults());
    if (inherited_ && !has_chosen_in_sync) fit_in_sync_replicas(ctx_, *inherited_, topic);
  }
}

template <class Request>
Task<void> TopicRuleCheck::apply_to_resources(Request& request) {
  const auto is_topic = [](const auto& resource) {
    return config_resource_type_of(resource.resource_type) == ConfigResourceType::TOPIC;
  };
  if (ctx_.session().tenant == nullptr || std::ranges::none_of(request.resources, is_topic)) co_return;
  co_await look_up_inherited(true);
  for (const auto& resource : request.resources)
    if (is_topic(resource)) existing_.try_emplace(resource.resource_name);
  co_await look_up_topic_settings(services_, existing_);
  const TenantSettings& settings = ctx_.session().tenant->settings();
  for (auto& resource : request.resources) {
    if (ctx_.budget.is_spent(2 + resource.configs.size())) co_await ctx_.budget.next();
    if (!is_topic(resource)) continue;
    const ConfigMap* const existing = &existing_.at(resource.resource_name);
    deny(resource.resource_name, inherited_ ? apply_setting_rules(settings, *inherited_, existing, resource.configs)
                                            : refusal_without_defaults());
  }
}

Task<void> TopicRuleCheck::apply_to_configs(wire::AnyMessage& request) {
  auto* const whole = request.as<wire::AlterConfigsRequest>();
  if (whole != nullptr) co_await apply_to_resources(*whole);
  auto* const incremental = request.as<wire::IncrementalAlterConfigsRequest>();
  if (incremental != nullptr) co_await apply_to_resources(*incremental);
}

// Clients know only these two codes in this response.
Task<ApiErrorView> TopicRuleCheck::apply_to_topology(std::span<StreamsTopic* const> internal_topics) {
  if (policy() == nullptr) co_return ApiErrorView{};
  co_await look_up_inherited(true);
  if (!inherited_) co_return ApiErrorView{wire::ErrorCode::COORDINATOR_NOT_AVAILABLE};
  for (StreamsTopic* const topic : internal_topics) {
    if (ctx_.budget.is_spent(2 + topic->topic_configs.size())) co_await ctx_.budget.next();
    const auto refusal = apply_to_streams_topic(*policy(), *inherited_, *topic);
    if (!refusal) continue;
    co_return ApiErrorView{wire::ErrorCode::STREAMS_INVALID_TOPOLOGY,
                           ctx_.keep(fmt::format("Topic {:.300}: {}", topic->name, refusal->message))};
  }
  co_return ApiErrorView{};
}

void TopicRuleCheck::check_growth(std::string_view topic, std::int64_t partitions, bool has_assignment) {
  if (policy() != nullptr) deny(topic, policy()->check_growth(partitions, has_assignment));
}

void TopicRuleCheck::deny(std::string_view topic, MaybeTopicRefusal refusal) {
  if (refusal && !denials_.contains(topic)) denials_[topic] = {refusal->code, ctx_.keep(std::move(refusal->message))};
}

ApiErrorView TopicRuleCheck::denial_of(std::string_view topic) const {
  const auto found = denials_.find(topic);
  return found == denials_.end() ? ApiErrorView{} : found->second;
}

}  // namespace muir::server
