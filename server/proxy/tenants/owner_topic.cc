#include "server/proxy/tenants/owner_topic.h"

#include <algorithm>
#include <vector>

#include "server/client/connection/cluster_layout.h"
#include "server/client/records/fetched_records.h"
#include "wire/base/clock.h"
#include "wire/record/batch_builder.h"
#include "wire/schema/create_topics_request.h"
#include "wire/schema/create_topics_response.h"
#include "wire/schema/fetch_request.h"
#include "wire/schema/fetch_response.h"
#include "wire/schema/produce_request.h"
#include "wire/schema/produce_response.h"

namespace muir::server {
namespace {

using operations::ClusterConnection;
using operations::OperationResult;
using operations::refused;
using wire::ErrorCode;

constexpr std::int16_t kLastVersionWithTopicNames = 12;  // Of Produce and Fetch.
constexpr std::int32_t kOwnerFetchBytes = 1 << 20;

bool is_setting_refused(const wire::CreateTopicsResponse::CreatableTopicResult& result) {
  return result.error_code == ErrorCode::POLICY_VIOLATION || result.error_code == ErrorCode::INVALID_CONFIG;
}

}  // namespace

const NameOwner* OwnerTopic::find(std::string_view tenant) const {
  const auto found = owners_.find(tenant);
  return found == owners_.end() ? nullptr : &found->second;
}

void OwnerTopic::restart() {
  owners_.clear();
  position_ = 0;
  ++changes_;
}

// The brokers that run now can be fewer than the cluster has.
OperationResult<> OwnerTopic::create(ClusterConnection& cluster) {
  constexpr std::size_t kReplicasMax = 3;
  const std::string offsets_topic = "__consumer_offsets";
  const auto layout = operations::read_layout(cluster, std::vector{offsets_topic});
  if (!layout) return layout.error();
  const operations::PartitionLayout* const offsets = layout->find({offsets_topic, 0});
  const std::size_t replicas = std::max(layout->brokers.size(), offsets == nullptr ? 0 : offsets->replicas.size());
  wire::CreateTopicsRequest request{.timeout_ms = cluster.broker_timeout_ms()};
  auto& topic = request.topics.emplace_back();
  topic.name = name_;
  topic.num_partitions = 1;
  topic.replication_factor = static_cast<std::int16_t>(std::min(replicas, kReplicasMax));
  topic.configs.push_back({.name = "cleanup.policy", .value = "compact"});
  if (replicas < kReplicasMax) topic.configs.push_back({.name = "min.insync.replicas", .value = "1"});
  topic.configs.push_back({.name = "flush.messages", .value = "1"});
  auto response = cluster.call<wire::CreateTopicsResponse>(layout->controller(), request);
  if (response && std::ranges::any_of(response->topics, is_setting_refused)) {  // Managed services reserve that key.
    topic.configs.pop_back();
    response = cluster.call<wire::CreateTopicsResponse>(layout->controller(), request);
  }
  if (!response) return response.error();
  for (const auto& result : response->topics) {
    const ErrorCode code = result.error_code;
    if (code == ErrorCode::NONE || code == ErrorCode::TOPIC_ALREADY_EXISTS) continue;
    is_forbidden_ = code != ErrorCode::REQUEST_TIMED_OUT && code != ErrorCode::NOT_CONTROLLER;
    return refused(code, "topic " + name_, result.error_message);
  }
  return {};
}

OperationResult<> OwnerTopic::find_leader(ClusterConnection& cluster) {
  const auto layout = operations::read_layout(cluster, std::vector{name_});
  if (!layout) return layout.error();
  const auto topic = layout->topic(name_);
  if (!topic && topic.error().code == ErrorCode::UNKNOWN_TOPIC_OR_PARTITION) {
    if (auto created = create(cluster); !created) return created;
  }
  if (!topic) return topic.error();
  const operations::PartitionKey partition{name_, 0};
  // Unlike a Fetch, this fails while the high watermark of a new leader is too low.
  const auto latest = operations::read_offsets(cluster, *layout, {partition}, operations::kLatestTimestamp);
  if (!latest.errors.empty()) return latest.errors.front();
  end_ = latest.of(partition);
  if (std::exchange(id_, (*topic)->id) != id_ || end_ < position_) restart();
  leader_ = layout->brokers.at(layout->find(partition)->leader);
  return {};
}

OperationResult<> OwnerTopic::fetch(ClusterConnection& cluster) {
  wire::FetchRequest request;
  request.max_bytes = kOwnerFetchBytes;
  auto& topic = request.topics.emplace_back();
  topic.topic = name_;
  topic.partitions.push_back({.fetch_offset = position_, .partition_max_bytes = kOwnerFetchBytes});
  const auto response = cluster.call<wire::FetchResponse>(leader_, request, kLastVersionWithTopicNames);
  if (!response) return response.error();
  if (response->responses.size() != 1 || response->responses.front().partitions.size() != 1)
    return operations::unreachable("The leader has sent no records.");
  const auto& partition = response->responses.front().partitions.front();
  if (partition.error_code != ErrorCode::NONE) return refused(partition.error_code, "topic " + name_);
  end_ = std::max(end_, partition.high_watermark);
  const auto apply = [this](const wire::RecordView& record) {
    auto owner = NameOwner::parse(as_text(record.key.value_or(ByteView())), as_text(record.value.value_or(ByteView())));
    const NameOwner* const known = owner ? find(owner->name) : nullptr;
    if (!owner || (known != nullptr && known->version > owner->version)) return true;
    ++changes_;
    owners_[std::string(owner->name)] = *owner;
    return owners_.size() < kNamesMax;
  };
  const std::int64_t before = position_;
  const auto read =
      FetchedRecords(std::size_t{16} * kOwnerFetchBytes).read(partition.records.bytes, {}, position_, apply);
  if (!read) return operations::operation_error(read.error());
  if (!*read) return operations::invalid_argument("The topic has too many names.");
  if (position_ == before && position_ < end_)
    return operations::unreachable("The leader has not sent the last records.");
  return {};
}

OperationResult<> OwnerTopic::read(ClusterConnection& cluster) {
  is_forbidden_ = false;
  OperationResult<> outcome = leader_.empty() ? find_leader(cluster) : OperationResult<>();
  for (bool has_more = true; outcome && has_more; has_more = position_ < end_) outcome = fetch(cluster);
  if (outcome) return outcome;
  leader_.clear();
  const ErrorCode code = outcome.error().code;
  is_forbidden_ |= code == ErrorCode::TOPIC_AUTHORIZATION_FAILED || code == ErrorCode::UNSUPPORTED_VERSION;
  return outcome;
}

OperationResult<> OwnerTopic::write(ClusterConnection& cluster, std::span<const NameOwner> records) {
  wire::BatchBuilder builder({});
  for (const NameOwner& record : records) {
    const std::string key = record.key(), value = record.value();
    const auto added =
        builder.append({.timestamp = system_clock().wall_ms(), .key = as_bytes(key), .value = as_bytes(value)});
    if (!added) return operations::invalid_argument(added.error().message());
  }
  const auto batch = builder.build();
  if (!batch) return operations::invalid_argument(batch.error().message());
  wire::ProduceRequest request{.acks = -1, .timeout_ms = cluster.broker_timeout_ms()};
  auto& topic = request.topic_data.emplace_back();
  topic.name = name_;
  topic.partition_data.emplace_back().records = wire::Records::of(*batch);
  const auto response = cluster.call<wire::ProduceResponse>(leader_, request, kLastVersionWithTopicNames);
  if (!response) return response.error();
  for (const auto& of_topic : response->responses)
    for (const auto& result : of_topic.partition_responses)
      if (result.error_code != ErrorCode::NONE) return refused(result.error_code, "topic " + name_);
  return {};
}

}  // namespace muir::server
