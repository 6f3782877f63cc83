#include "server/broker/share/dead_letter_topic.h"

#include <fmt/format.h>

#include "server/config/files/config_text.h"
#include "server/config/topics/topic_values.h"
#include "server/kraft/channel/controller_channel.h"
#include "server/tenancy/tenant/encryption_check.h"
#include "server/tenancy/tenant/metadata_allowance.h"
#include "server/tenancy/tenant/topic_rules.h"
#include "wire/schema/create_topics_request.h"
#include "wire/schema/create_topics_response.h"

namespace muir::server {
namespace {

using wire::ErrorCode;
using NewTopic = wire::CreateTopicsRequest::CreatableTopic;

constexpr std::string_view kEnableKey = "errors.deadletterqueue.group.enable";
constexpr std::string_view kTimestampTypeKey = "message.timestamp.type";

DeadLetterResult<> check_name(std::string_view stored, const BrokerConfig& broker, const Tenant* tenant) {
  if (stored.empty()) return DeadLetterFailure{"the group has no errors.deadletterqueue.topic.name"};
  if (tenant != nullptr && !tenant->owns(stored))
    return DeadLetterFailure{fmt::format("the topic {} does not belong to the tenant of the group", stored)};
  const std::string_view name = tenant == nullptr ? stored : tenant->to_client(stored);
  if (name.starts_with("__")) return DeadLetterFailure{fmt::format("the name {} starts with __", name)};
  const std::string prefix = broker.value("errors.deadletterqueue.topic.name.prefix").value_or("");
  if (name.starts_with(prefix)) return {};
  return DeadLetterFailure{
      fmt::format("the name {} does not start with errors.deadletterqueue.topic.name.prefix, {}", name, prefix)};
}

DeadLetterResult<> admit(NewTopic& topic, const Tenant& tenant, const MetadataImage& image, const BrokerConfig& config,
                         const InheritedValues& inherited, MetadataAllowance& allowance) {
  const TenantSettings& settings = tenant.settings();
  if (settings.is_encrypted) {
    if (const auto checked = check_can_encrypt(image, config, tenant.name()); !checked)
      return DeadLetterFailure{checked.error().message, true};
  }
  if (settings.topic_policy && settings.topic_policy->has_rule_for(kTimestampTypeKey))
    std::erase_if(topic.configs, [](const auto& own) { return own.name == kTimestampTypeKey; });
  auto refusal = TopicAdmission{settings, inherited}.admit(topic);
  if (!refusal) refusal = allowance.take(topic, config.num_partitions);
  // The topic that another partition of the group is creating can be this one.
  if (refusal) return DeadLetterFailure{std::move(refusal->message), tenant.usage()->pending_topics > 0};
  return {};
}

}  // namespace

DeadLetterResult<DeadLetterTopic> DeadLetterTopic::of(const GroupCluster& cluster, std::string_view group_id,
                                                      const Tenant* tenant) {
  const auto group = cluster.config_of(group_id);
  const auto broker = cluster.broker_config();
  DeadLetterTopic topic{StoredTopic(group->text("errors.deadletterqueue.topic.name")), cluster.image()};
  const std::string& name = topic.name.name;
  if (const auto checked = check_name(name, *broker, tenant); !checked) return checked.error();
  topic.existing = topic.image->topics.find(topic.name.view());
  const DynamicConfigs& configs = topic.image->configs.of({ConfigResourceType::TOPIC, name});
  if (topic.existing != nullptr && own_topic_value(kEnableKey, configs) != "true")
    return DeadLetterFailure{fmt::format("the topic {} does not have {}=true", name, kEnableKey)};
  if (topic.existing == nullptr && broker->value("errors.deadletterqueue.auto.create.topics.enable") != "true")
    return DeadLetterFailure{fmt::format("the topic {} does not exist, and is not created automatically", name)};
  topic.copies_records = group->is_true("errors.deadletterqueue.copy.record.enable");
  const auto own_max = own_topic_value("max.message.bytes", configs);
  topic.batch_bytes_max = own_max ? std::stoul(*own_max) : static_cast<std::size_t>(broker->message_max_bytes);
  return topic;
}

Task<DeadLetterResult<>> create_dead_letter_topic(const DeadLetterTopic& topic, const GroupCluster& cluster,
                                                  const Tenant* tenant, ControllerChannel& controller,
                                                  std::span<Shard* const> shards) {
  const auto config = cluster.broker_config();
  wire::CreateTopicsRequest request;
  request.timeout_ms = static_cast<std::int32_t>(config->request_timeout_ms.count());
  NewTopic& wanted = request.topics.emplace_back();
  wanted.name = topic.name.name;
  wanted.num_partitions = kUseDefault;
  wanted.replication_factor = kUseDefault;
  wanted.configs.push_back({.name = kEnableKey, .value = "true"});
  wanted.configs.push_back({.name = kTimestampTypeKey, .value = "CreateTime"});
  const InheritedValues inherited = inherited_values(*config);
  std::optional<MetadataAllowance> allowance;
  if (tenant != nullptr) {
    allowance.emplace(*tenant, [&cluster] { return cluster.image(); });
    if (const auto admitted = admit(wanted, *tenant, *topic.image, *config, inherited, *allowance); !admitted)
      co_return admitted;
  }
  ControllerRequest surroundings;
  surroundings.is_forwarded = true;
  wire::CreateTopicsResponse response;
  const auto reply = co_await controller.send({request, response}, surroundings);
  if (!reply) co_return DeadLetterFailure{reply.error().message(), true};
  for (const auto& created : response.topics) {
    const ErrorCode error = created.error_code;
    if (error == ErrorCode::NONE || error == ErrorCode::TOPIC_ALREADY_EXISTS) continue;
    const bool is_transient = error == ErrorCode::THROTTLING_QUOTA_EXCEEDED || error == ErrorCode::NOT_CONTROLLER ||
                              error == ErrorCode::REQUEST_TIMED_OUT || error == ErrorCode::INVALID_REPLICATION_FACTOR;
    co_return DeadLetterFailure{
        fmt::format("failed to create {}: {} {}", topic.name.name, name(error), created.error_message.value_or("")),
        is_transient};
  }
  if (allowance) {
    allowance->expect_partitions(topic.name.name, 1);
    co_await allowance->until_counted(shards);
  }
  co_return DeadLetterResult<>{};
}

}  // namespace muir::server
