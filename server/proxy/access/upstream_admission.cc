#include "server/proxy/access/upstream_admission.h"

#include <algorithm>

#include <fmt/format.h>

#include "server/proxy/access/upstream_lookup.h"
#include "server/request/services.h"
#include "wire/base/java_integer.h"
#include "wire/schema/alter_configs_request.h"
#include "wire/schema/create_partitions_request.h"
#include "wire/schema/incremental_alter_configs_request.h"

namespace muir::server {
namespace {

using wire::ErrorCode;
using NewSetting = wire::CreateTopicsRequest::CreatableTopicConfig;

constexpr std::string_view kInSyncKey = "min.insync.replicas";

// Before Kafka 3.7, a topic with fewer replicas than min.insync.replicas rejects all records with acks=all.
void fit_in_sync_replicas(RequestContext& ctx, const InheritedValues& inherited, TopicAdmission::NewTopic& topic) {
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

}  // namespace

bool UpstreamAdmission::has_policy() const {
  if (settings_ == nullptr) return false;
  const TenantLimits& limits = settings_->limits;
  return limits.topics || limits.partitions || limits.mutations_per_second || settings_->num_partitions ||
         settings_->default_replication_factor || !settings_->topic_defaults.empty() ||
         !settings_->auto_create_topics_enable || settings_->topic_policy;
}

// Without rules, Kafka's defaults are good enough if those of the cluster cannot be read.
Task<void> UpstreamAdmission::look_up_inherited(bool is_needed) {
  if (!is_needed && !settings_->topic_policy) co_return;
  CreationDefaults defaults = co_await look_up_creation_defaults(services_);
  if (defaults.topic_settings)
    inherited_ = {std::move(*defaults.topic_settings), defaults.num_partitions, defaults.replication_factor};
  else if (settings_->topic_policy)
    failure_ = {"Failed to read the defaults for the topics of this cluster.", ErrorCode::REQUEST_TIMED_OUT};
}

Task<void> UpstreamAdmission::admit(wire::AnyMessage& request) {
  if (settings_ == nullptr) co_return;
  if (auto* const create = request.as<wire::CreateTopicsRequest>()) co_return co_await admit_topics(*create);
  if (auto* const alter = request.as<wire::AlterConfigsRequest>()) co_return co_await admit_settings(*alter);
  if (auto* const alter = request.as<wire::IncrementalAlterConfigsRequest>()) co_return co_await admit_settings(*alter);
  const auto* const grow = request.as<wire::CreatePartitionsRequest>();
  if (grow == nullptr) co_return;
  std::vector<WantedTopic> wanted;
  for (const auto& topic : grow->topics) {
    if (ctx_.budget.is_spent(1)) co_await ctx_.budget.next();
    admit_growth(topic.name, topic.count, topic.assignments.has_value());
    wanted.push_back({topic.name, topic.count});
  }
  co_await reserve(std::move(wanted));
  if (grow->validate_only) release_all();
}

Task<void> UpstreamAdmission::admit_topics(wire::CreateTopicsRequest& request) {
  if (request.topics.empty()) co_return;
  const auto depends_on_cluster = [this](const auto& topic) {
    return !topic.configs.empty() || topic.replication_factor > 0 || !settings_->topic_defaults.empty() ||
           (settings_->limits.partitions && topic.num_partitions == kUseDefault);
  };
  co_await look_up_inherited(std::ranges::any_of(request.topics, depends_on_cluster));
  std::vector<WantedTopic> wanted;
  for (auto& topic : request.topics) {
    if (ctx_.budget.is_spent(2 + topic.configs.size())) co_await ctx_.budget.next();
    const bool has_chosen_in_sync = std::ranges::count(topic.configs, kInSyncKey, &NewSetting::name) > 0;
    deny(topic.name, failure_ ? failure_ : TopicAdmission{*settings_, inherited_}.admit(topic));
    if (!has_chosen_in_sync) fit_in_sync_replicas(ctx_, inherited_, topic);
    wanted.push_back({topic.name, std::max<std::int64_t>(topic.num_partitions, std::ssize(topic.assignments))});
  }
  co_await reserve(std::move(wanted));
  if (request.validate_only) release_all();
}

template <class Request>
Task<void> UpstreamAdmission::admit_settings(Request& request) {
  for (const auto& resource : request.resources)
    if (config_resource_type_of(resource.resource_type) == ConfigResourceType::TOPIC)
      existing_.try_emplace(resource.resource_name);
  if (!existing_.empty()) {
    co_await look_up_inherited(true);
    co_await look_up_topic_settings(services_, existing_);
  }
  for (auto& resource : request.resources) {
    if (ctx_.budget.is_spent(2 + resource.configs.size())) co_await ctx_.budget.next();
    const ConfigResourceType type = config_resource_type_of(resource.resource_type);
    const ConfigMap& existing = existing_[resource.resource_name];
    const bool has_failed = failure_ && type == ConfigResourceType::TOPIC;
    deny(resource.resource_name,
         has_failed ? failure_ : TopicAdmission{*settings_, inherited_}.admit_settings(resource, existing), type);
  }
}

// Only rules change a topology.  With the tenant's defaults, a change of them would reject the members of running
// groups.  Clients know only these two codes in this response.
Task<ApiErrorView> UpstreamAdmission::admit_topology(std::span<StreamsTopic* const> internal_topics) {
  if (settings_ == nullptr) co_return ApiErrorView{};
  co_await look_up_inherited(false);
  if (failure_) co_return ApiErrorView{ErrorCode::COORDINATOR_NOT_AVAILABLE};
  TenantSettings rules;
  rules.topic_policy = settings_->topic_policy;
  for (StreamsTopic* const internal : internal_topics) {
    if (ctx_.budget.is_spent(2 + internal->topic_configs.size())) co_await ctx_.budget.next();
    TopicAdmission::NewTopic topic{.num_partitions = std::max(internal->partitions, 0),
                                   .replication_factor = kUseDefault};
    if (internal->replication_factor > 0) topic.replication_factor = internal->replication_factor;
    for (const auto& setting : internal->topic_configs)
      topic.configs.push_back({.name = setting.key, .value = setting.value});
    if (const auto refusal = TopicAdmission{rules, inherited_}.admit(topic))
      co_return ApiErrorView{ErrorCode::STREAMS_INVALID_TOPOLOGY,
                             ctx_.keep(fmt::format("Topic {:.300}: {}", internal->name, refusal->message))};
    // The admission leaves out a key of the operator that repeats the inherited value.
    std::erase_if(internal->topic_configs,
                  [](const auto& one) { return forbidden_topic_setting(one.key, one.value).has_value(); });
    if (!rules.topic_policy) continue;
    if (topic.replication_factor > 0) internal->replication_factor = topic.replication_factor;
    internal->topic_configs.clear();
    for (const NewSetting& setting : topic.configs) internal->topic_configs.push_back({setting.name, *setting.value});
  }
  co_return ApiErrorView{};
}

void UpstreamAdmission::admit_growth(std::string_view topic, std::int64_t partitions, bool has_assignment) {
  if (settings_ != nullptr)
    deny(topic, TopicAdmission{*settings_, inherited_}.admit_growth(partitions, has_assignment));
}

Task<void> UpstreamAdmission::reserve(std::vector<WantedTopic> topics) {
  if (settings_ == nullptr || !(settings_->limits.topics || settings_->limits.partitions) || topics.empty()) co_return;
  std::map<std::string_view, std::size_t> places;
  std::vector<WantedTopic> wanted;
  for (const WantedTopic& topic : topics) {
    if (ctx_.budget.is_spent(1)) co_await ctx_.budget.next();
    if (denial_of(topic.name)) continue;
    const auto [place, is_first] = places.emplace(topic.name, wanted.size());
    if (is_first) wanted.push_back({topic.name, 1});
    wanted[place->second].partitions = std::max(wanted[place->second].partitions, topic.partitions);
  }
  const std::string& prefix = ctx_.session().tenant->prefix();
  auto existing = co_await look_up_all_topics(services_, prefix);
  if (existing)
    services_.cluster_memory().reservations().reserve(prefix, settings_->limits, std::move(*existing), wanted,
                                                      ctx_.services().clock.now());
  for (WantedTopic& topic : wanted) {
    if (ctx_.budget.is_spent(1)) co_await ctx_.budget.next();
    if (!existing)
      deny(topic.name, TopicRefusal{"Failed to count the topics of this cluster.", ErrorCode::REQUEST_TIMED_OUT});
    else if (!topic.refusal.empty())
      deny(topic.name, TopicRefusal{std::move(topic.refusal)});
    else
      reserved_.emplace(topic.name, topic);
  }
}

void UpstreamAdmission::deny(std::string_view name, MaybeTopicRefusal refusal, ConfigResourceType type) {
  if (refusal) denials_.try_emplace({name, type}, ApiErrorView{refusal->code, ctx_.keep(std::move(refusal->message))});
}

ApiErrorView UpstreamAdmission::denial_of(std::string_view name, ConfigResourceType type) const {
  const auto found = denials_.find({name, type});
  return found == denials_.end() ? ApiErrorView{} : found->second;
}

void UpstreamAdmission::settle(std::string_view topic, ErrorCode error) {
  if (error == ErrorCode::NONE || error == ErrorCode::REQUEST_TIMED_OUT) return;
  if (const auto entry = reserved_.extract(topic)) services_.cluster_memory().reservations().release(entry.mapped());
}

void UpstreamAdmission::release_all() {
  for (const auto& [name, topic] : std::exchange(reserved_, {}))
    services_.cluster_memory().reservations().release(topic);
}

}  // namespace muir::server
