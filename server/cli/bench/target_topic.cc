#include "server/cli/bench/target_topic.h"

#include <algorithm>
#include <set>

#include <fmt/format.h>

#include "server/client/connection/cluster_layout.h"
#include "wire/schema/create_topics_request.h"
#include "wire/schema/create_topics_response.h"
#include "wire/schema/delete_topics_request.h"
#include "wire/schema/delete_topics_response.h"
#include "wire/schema/init_producer_id_request.h"
#include "wire/schema/init_producer_id_response.h"
#include "wire/schema/list_offsets_request.h"
#include "wire/schema/list_offsets_response.h"

namespace muir::server {
namespace {

using std::chrono::milliseconds;
using wire::ErrorCode;

constexpr milliseconds kTopicTimeout{30'000};
constexpr milliseconds kRetry{2};

ClientResult<> create_topic(BrokerClient& client, const Workload& workload) {
  wire::CreateTopicsRequest request;
  auto& topic = request.topics.emplace_back();
  topic.name = workload.topic;
  topic.num_partitions = workload.create_partitions;
  topic.replication_factor = workload.replication_factor;
  request.timeout_ms = static_cast<std::int32_t>(kTopicTimeout.count());
  const auto response = client.call<wire::CreateTopicsResponse>(request);
  if (!response) return response.error();
  if (response->topics.size() != 1) return client_error("CreateTopics: expected one response for one topic");
  const auto& created = response->topics.front();
  if (created.error_code == ErrorCode::NONE || created.error_code == ErrorCode::TOPIC_ALREADY_EXISTS) return {};
  return client_error(fmt::format("cannot create topic {}: {} {}", workload.topic, name(created.error_code),
                                  created.error_message.value_or("")));
}

// Returns the topic with its leaders, or nullopt while a partition has none.
ClientResult<std::optional<TargetTopic>> describe_topic(BrokerClient& client, const std::string& topic_name) {
  const auto layout = operations::read_layout_from(client, {topic_name});
  if (!layout) return layout.error();
  if (layout->topics.size() != 1) return client_error("Metadata: expected one response for one topic");
  const auto& found = layout->topics.begin()->second;
  const auto leaders = layout->leaders_of(found);
  if (found.error_code != ErrorCode::NONE || !leaders) return std::optional<TargetTopic>();
  TargetTopic topic{topic_name, found.id, {}};
  std::int32_t index = 0;
  for (const std::string& leader : *leaders)
    topic.partitions.push_back({PartitionId{index++}, leader, Offset{0}, Offset{0}});
  return std::optional(std::move(topic));
}

ClientResult<TargetTopic> await_topic(BrokerClient& client, const Workload& workload) {
  const RetryTimer timer(workload.create_partitions > 0 ? kTopicTimeout : milliseconds(0), kRetry);
  for (;;) {
    auto topic = describe_topic(client, workload.topic);
    if (!topic) return topic.error();
    if (*topic) {
      const auto partitions = static_cast<std::int32_t>((*topic)->partitions.size());
      if (workload.create_partitions == 0 || partitions == workload.create_partitions) return std::move(**topic);
      return client_error(fmt::format("topic {} already exists with {} partitions", workload.topic, partitions));
    }
    if (!timer.back_off()) {
      return client_error(fmt::format("topic {} does not exist or has no leaders; --create-topic PARTITIONS creates it",
                                      workload.topic));
    }
  }
}

// Returns whether the broker does not know yet that it leads the partition.
bool will_lead(ErrorCode error) {
  return error == ErrorCode::NOT_LEADER_OR_FOLLOWER || error == ErrorCode::UNKNOWN_TOPIC_OR_PARTITION ||
         error == ErrorCode::LEADER_NOT_AVAILABLE || error == ErrorCode::OFFSET_NOT_AVAILABLE;
}

// Reads one offset of every partition that this broker leads.  Returns false if it does not know all of them yet.
ClientResult<bool> list_offsets(BrokerClient& client, TargetTopic& topic, std::int64_t timestamp,
                                Offset TargetTopic::Partition::* member) {
  wire::ListOffsetsRequest request;
  request.replica_id = -1;
  request.timeout_ms = static_cast<std::int32_t>(kTopicTimeout.count());
  auto& asked = request.topics.emplace_back();
  asked.name = topic.name;
  for (const auto& partition : topic.partitions) {
    if (partition.leader == client.address()) {
      asked.partitions.push_back({.partition_index = partition.id.value, .timestamp = timestamp});
    }
  }
  const auto response = client.call<wire::ListOffsetsResponse>(request);
  if (!response) return response.error();
  for (const auto& of_topic : response->topics) {
    for (const auto& partition : of_topic.partitions) {
      if (will_lead(partition.error_code)) return false;
      if (partition.error_code != ErrorCode::NONE) {
        return client_error(
            fmt::format("ListOffsets {}-{}: {}", topic.name, partition.partition_index, name(partition.error_code)));
      }
      const auto found =
          std::ranges::find(topic.partitions, PartitionId{partition.partition_index}, &TargetTopic::Partition::id);
      if (found != topic.partitions.end()) (*found).*member = Offset{partition.offset};
    }
  }
  return true;
}

ClientResult<> await_offsets(BrokerClient& client, TargetTopic& topic, std::int64_t timestamp,
                             Offset TargetTopic::Partition::* member) {
  for (const RetryTimer timer(kTopicTimeout, kRetry); !timer.is_expired(); timer.back_off()) {
    const auto listed = list_offsets(client, topic, timestamp, member);
    if (!listed) return listed.error();
    if (*listed) return {};
  }
  return client_error(fmt::format("{} rejects requests for partitions of topic {} that the cluster says it leads",
                                  client.address(), topic.name));
}

}  // namespace

ClientResult<> read_offsets(TargetTopic& topic, const Dialer& dialer) {
  operations::ClusterConnection cluster("", dialer, {});  // The leaders are known, so it needs no bootstrap server.
  std::set<std::string> leaders;
  for (const auto& partition : topic.partitions) leaders.insert(partition.leader);
  for (const std::string& address : leaders) {
    const auto client = cluster.broker(address);
    if (!client) return client.error();
    for (const auto& [timestamp, member] :
         {std::pair{operations::kEarliestTimestamp, &TargetTopic::Partition::start_offset},
          std::pair{operations::kLatestTimestamp, &TargetTopic::Partition::end_offset}}) {
      const auto listed = await_offsets(**client, topic, timestamp, member);
      if (!listed) return listed.error();
    }
  }
  return {};
}

ClientResult<TargetTopic> prepare_topic(BrokerClient& client, const Workload& workload) {
  if (workload.create_partitions > 0) {
    const auto created = create_topic(client, workload);
    if (!created) return created.error();
  }
  auto topic = await_topic(client, workload);
  if (!topic) return topic.error();
  const auto offsets = read_offsets(*topic, client.dialer());
  if (!offsets) return offsets.error();
  return topic;
}

ClientResult<> delete_topic(BrokerClient& client, const TargetTopic& topic) {
  wire::DeleteTopicsRequest request;
  request.topics.emplace_back().name = topic.name;
  request.timeout_ms = static_cast<std::int32_t>(kTopicTimeout.count());
  const auto response = client.call<wire::DeleteTopicsResponse>(request);
  if (!response) return response.error();
  if (response->responses.size() == 1 && response->responses.front().error_code == ErrorCode::NONE) return {};
  return client_error("cannot delete topic " + topic.name);
}

ClientResult<ProducerIdentity> init_producer_id(BrokerClient& client) {
  wire::InitProducerIdRequest request;
  request.transactional_id = std::nullopt;
  request.transaction_timeout_ms = 60'000;
  const RetryTimer timer(kTopicTimeout, kRetry);
  for (;;) {
    const auto response = client.call<wire::InitProducerIdResponse>(request);
    if (!response) return response.error();
    if (response->error_code == ErrorCode::NONE) {
      return ProducerIdentity{ProducerId{response->producer_id}, response->producer_epoch};
    }
    const bool is_retriable = response->error_code == ErrorCode::COORDINATOR_LOAD_IN_PROGRESS ||
                              response->error_code == ErrorCode::COORDINATOR_NOT_AVAILABLE ||
                              response->error_code == ErrorCode::NOT_COORDINATOR;
    if (!is_retriable || !timer.back_off()) {
      return client_error(fmt::format("InitProducerId: {}", name(response->error_code)));
    }
  }
}

}  // namespace muir::server
