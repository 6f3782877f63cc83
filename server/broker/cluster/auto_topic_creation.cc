#include "server/broker/cluster/auto_topic_creation.h"

#include <forward_list>

#include "server/coordinator/share_state/share_state_command.h"
#include "server/kraft/channel/controller_channel.h"
#include "server/metadata/state/internal_topics.h"
#include "server/runtime/log.h"
#include "wire/schema/create_topics_request.h"
#include "wire/schema/create_topics_response.h"

namespace muir::server {
namespace {

constexpr std::chrono::minutes kFailureLogInterval{1};
constexpr std::size_t kLoggedFailuresMax = 100;  // In one interval.

// Returns `value` if the configuration file sets it.  Otherwise the controller chooses the default.
template <class Int>
Int explicit_or(const BrokerConfig& config, std::string_view key, Int value, Int otherwise) {
  return config.given().contains(key) ? value : otherwise;
}

using CreatableTopic = wire::CreateTopicsRequest::CreatableTopic;
using ConfigValues = std::forward_list<std::string>;  // The values that a request refers to.

void set_topic_config(CreatableTopic& topic, std::string_view name, std::string_view value) {
  auto& config = topic.configs.emplace_back();
  config.name = name;
  config.value = value;
}

// Internal topics get the configuration that Kafka uses, with compaction and small segments, regardless of the broker's
// defaults.
void describe_offsets_topic(const BrokerConfig& config, ConfigValues& values, CreatableTopic& topic) {
  topic.num_partitions = config.offsets_topic_num_partitions;
  topic.replication_factor = config.offsets_topic_replication_factor;
  set_topic_config(topic, "compression.type", "producer");
  set_topic_config(topic, "cleanup.policy", "compact");
  set_topic_config(topic, "segment.bytes", values.emplace_front(std::to_string(config.offsets_topic_segment_bytes)));
}

void describe_transaction_state_topic(const BrokerConfig& config, ConfigValues& values, CreatableTopic& topic) {
  topic.num_partitions = config.transaction_state_log_num_partitions;
  topic.replication_factor = config.transaction_state_log_replication_factor;
  set_topic_config(topic, "compression.type", "uncompressed");
  set_topic_config(topic, "cleanup.policy", "compact");
  set_topic_config(topic, "min.insync.replicas",
                   values.emplace_front(std::to_string(config.transaction_state_log_min_isr)));
  set_topic_config(topic, "segment.bytes",
                   values.emplace_front(std::to_string(config.transaction_state_log_segment_bytes)));
  set_topic_config(topic, "unclean.leader.election.enable", "false");
}

// It is not compacted: the share coordinator deletes the records that it no longer needs.
void describe_share_state_topic(const BrokerConfig& config, ConfigValues& values, CreatableTopic& topic) {
  topic.num_partitions = config.share_coordinator_state_topic_num_partitions;
  topic.replication_factor = config.share_coordinator_state_topic_replication_factor;
  set_topic_config(topic, "compression.type", "producer");
  set_topic_config(topic, "cleanup.policy", "delete");
  set_topic_config(topic, "retention.ms", "-1");
  set_topic_config(topic, "min.insync.replicas",
                   values.emplace_front(std::to_string(config.share_coordinator_state_topic_min_isr)));
  set_topic_config(topic, "segment.bytes",
                   values.emplace_front(std::to_string(config.share_coordinator_state_topic_segment_bytes)));
}

// Names the setting that asks for more replicas than there are brokers.
std::string_view replication_key_of(std::string_view topic) {
  if (topic == kOffsetsTopic.name) return "offsets.topic.replication.factor";
  if (topic == kTransactionStateTopic.name) return "transaction.state.log.replication.factor";
  return topic == kShareStateTopic ? "share.coordinator.state.topic.replication.factor" : "default.replication.factor";
}

}  // namespace

bool AutoTopicCreation::is_new_failure(std::string_view topic) {
  if (const Instant now = clock_.now(); now - logged_since_ >= kFailureLogInterval) {
    logged_failures_.clear();
    logged_since_ = now;
  }
  return logged_failures_.size() < kLoggedFailuresMax && logged_failures_.emplace(topic).second;
}

Task<void> AutoTopicCreation::begin(std::vector<StoredTopic> topics, std::optional<RequestMutations> mutations,
                                    Report report) {
  std::erase_if(topics, [&](const StoredTopic& topic) { return !being_created_.insert(topic.name).second; });
  if (!topics.empty())
    creating_tasks_.spawn("create topics", create(std::move(topics), std::move(mutations), std::move(report)));
  co_return;
}

Task<void> AutoTopicCreation::create(std::vector<StoredTopic> topics, std::optional<RequestMutations> mutations,
                                     Report report) {
  const BrokerConfig& config = config_;
  ConfigValues values;
  wire::CreateTopicsRequest request;
  request.timeout_ms = static_cast<std::int32_t>(config.request_timeout_ms.count());
  for (const StoredTopic& name : topics) {
    auto& topic = request.topics.emplace_back();
    topic.name = name.name;
    if (name == kOffsetsTopic) {
      describe_offsets_topic(config, values, topic);
      continue;
    }
    if (name == kTransactionStateTopic) {
      describe_transaction_state_topic(config, values, topic);
      continue;
    }
    if (name.name == kShareStateTopic) {
      describe_share_state_topic(config, values, topic);
      continue;
    }
    topic.num_partitions = explicit_or(config, "num.partitions", config.num_partitions, -1);
    topic.replication_factor = static_cast<std::int16_t>(
        explicit_or(config, "default.replication.factor", config.default_replication_factor, -1));
  }
  ControllerRequest surroundings;
  surroundings.is_forwarded = true;
  if (mutations) surroundings.mutation_quota = &*mutations;
  wire::CreateTopicsResponse response;
  const auto reply = co_await controller_.send({request, response}, surroundings);
  for (const StoredTopic& name : topics) being_created_.erase(name.name);
  if (!reply) {
    if (is_new_failure("")) log_warn("Auto topic creation failed", field("error", reply.error().message()));
    for (const StoredTopic& name : topics)
      if (report) report(name.name, std::nullopt);
    co_return;
  }
  for (const auto& topic : response.topics) {
    if (report && topic.error_code != wire::ErrorCode::TOPIC_ALREADY_EXISTS) report(topic.name, topic.error_code);
    if (topic.error_code == wire::ErrorCode::NONE) {
      log_info("Created topic on demand", field("topic", topic.name));
    } else if (topic.error_code == wire::ErrorCode::THROTTLING_QUOTA_EXCEEDED) {
      log_debug("Auto topic creation is over the client's quota", field("topic", topic.name));
    } else if (topic.error_code != wire::ErrorCode::TOPIC_ALREADY_EXISTS && is_new_failure(topic.name)) {
      LogField remedy;
      if (topic.error_code == wire::ErrorCode::INVALID_REPLICATION_FACTOR)
        remedy = {"remedy", fmt::format("start more brokers, or lower {}", replication_key_of(topic.name))};
      log_warn("Auto topic creation failed", field("topic", topic.name), field("error", name(topic.error_code)),
               field("why", topic.error_message.value_or("")), remedy);
    }
  }
}

}  // namespace muir::server
