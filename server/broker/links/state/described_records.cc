#include "server/broker/links/state/described_records.h"

#include <algorithm>
#include <map>
#include <utility>

#include "server/coordinator/consumer_group/consumer_record.h"
#include "server/coordinator/group/group_record.h"
#include "server/coordinator/machine/record_coding.h"
#include "server/coordinator/transaction/transaction_record.h"
#include "server/metadata/state/internal_topics.h"
#include "wire/schema/share_group_metadata_key.h"
#include "wire/schema/share_group_metadata_value.h"
#include "wire/schema/share_group_state_partition_metadata_key.h"
#include "wire/schema/share_group_state_partition_metadata_value.h"
#include "wire/schema/transaction_log_value.h"

namespace muir::server {
namespace {

using DescribedConsumers = wire::ConsumerGroupDescribeResponse;

constexpr std::int8_t kConsumerProtocolMember = 1;
constexpr std::chrono::minutes kUsualRebalanceTimeout{5};  // The default of max.poll.interval.ms.
constexpr std::size_t kKeptGroupBytesMax = 16 << 20;

consumer::Partitions described_partitions(const DescribedConsumers::Assignment& assignment) {
  std::vector<PartitionKey> partitions;
  for (const auto& topic : assignment.topic_partitions) {
    for (const std::int32_t index : topic.partitions) partitions.push_back({topic.topic_id, PartitionId{index}});
  }
  return consumer::to_sorted(std::move(partitions));
}

bool can_keep_members(const DescribedConsumers::DescribedGroup& group) {
  constexpr std::size_t kMemberBytes = 500;
  std::size_t bytes = 0;
  for (const auto& member : group.members) {
    if (member.member_type != kConsumerProtocolMember || member.member_epoch != group.assignment_epoch) return false;
    bytes += kMemberBytes + 3 * group.group_id.size() + group.assignor_name.size();
    for (const auto& topic : member.assignment.topic_partitions)
      bytes += topic.partitions.size() * sizeof(PartitionKey);
  }
  return group.group_state == "Stable" && bytes <= kKeptGroupBytesMax;
}

void write_stable_member(const DescribedConsumers::Member& member, std::string_view assignor,
                         consumer::RecordWriter& writer) {
  consumer::MemberMetadata metadata;
  metadata.instance_id = member.instance_id;
  metadata.rack_id = member.rack_id;
  metadata.client_id = member.client_id;
  metadata.client_host = member.client_host;
  metadata.topics = consumer::to_sorted(member.subscribed_topic_names);
  metadata.regex = member.subscribed_topic_regex.value_or("");
  metadata.rebalance_timeout = kUsualRebalanceTimeout;
  if (!assignor.empty()) metadata.assignor = assignor;
  const consumer::Partitions partitions = described_partitions(member.assignment);
  consumer::CurrentAssignment current{.epoch = member.member_epoch, .previous_epoch = member.member_epoch};
  for (const PartitionKey& partition : partitions) current.assigned[partition] = member.member_epoch;
  writer.write(member.member_id, metadata);
  writer.write(member.member_id, partitions);
  writer.write(member.member_id, current);
}

// The topics that the members have through an expression stand for its result, until the coordinator resolves it.
void write_resolved_regexes(const DescribedConsumers::DescribedGroup& group, consumer::RecordWriter& writer) {
  std::map<std::string_view, std::vector<std::string_view>> resolved;
  for (const auto& member : group.members) {
    if (member.subscribed_topic_regex.value_or("").empty()) continue;
    const consumer::TopicNames named = consumer::to_sorted(member.subscribed_topic_names);
    for (const auto& topic : member.assignment.topic_partitions) {
      if (!std::binary_search(named.begin(), named.end(), topic.topic_name))
        resolved[*member.subscribed_topic_regex].push_back(topic.topic_name);
    }
  }
  for (const auto& [regex, topics] : resolved)
    writer.write(regex, consumer::ResolvedRegex{consumer::to_sorted(topics), 0, 0});
}

}  // namespace

DescribedGroupRecords described_records(const wire::DescribeGroupsResponse::DescribedGroup& group) {
  if (group.protocol_type.empty()) return {};
  const wire::GroupMetadataValue value{
      .protocol_type = group.protocol_type, .protocol = std::nullopt, .leader = std::nullopt};
  return {{group_metadata_record(group.group_id, value)}};
}

DescribedGroupRecords described_records(const DescribedConsumers::DescribedGroup& group) {
  DescribedGroupRecords described{.has_members = can_keep_members(group)};
  consumer::RecordWriter writer(group.group_id, described.records);
  writer.write(consumer::GroupEpoch{group.group_epoch, 0});
  writer.write(consumer::TargetEpoch{group.assignment_epoch, 0});
  if (!described.has_members) return described;
  for (const auto& member : group.members) write_stable_member(member, group.assignor_name, writer);
  write_resolved_regexes(group, writer);
  return described;
}

DescribedGroupRecords described_records(const wire::ShareGroupDescribeResponse::DescribedGroup& group) {
  DescribedGroupRecords described;
  described.records.push_back({encode_key(wire::ShareGroupMetadataKey{.group_id = group.group_id}),
                               encode_value(0, wire::ShareGroupMetadataValue{.epoch = group.group_epoch})});
  return described;
}

// The first member that joins creates the group, with its topology.
DescribedGroupRecords described_records(const wire::StreamsGroupDescribeResponse::DescribedGroup& /*group*/) {
  return {};
}

CoordinatorRecord initialized_shares_record(const DescribedShareOffsets& group) {
  wire::ShareGroupStatePartitionMetadataValue value;
  for (const auto& topic : group.topics) {
    std::vector<std::int32_t> partitions;
    for (const auto& one : topic.partitions) {
      if (one.error_code == wire::ErrorCode::NONE) partitions.push_back(one.partition_index);
    }
    value.initialized_topics.push_back(
        {.topic_id = topic.topic_id, .topic_name = topic.topic_name, .partitions = std::move(partitions)});
  }
  return {encode_key(wire::ShareGroupStatePartitionMetadataKey{.group_id = group.group_id}), encode_value(0, value)};
}

CoordinatorRecord described_record(const wire::DescribeTransactionsResponse::TransactionState& transaction,
                                   bool shows_offsets) {
  const TransactionState state =
      transaction_state_named(transaction.transaction_state).value_or(TransactionState::dead);
  wire::TransactionLogValue value;
  value.producer_id = transaction.producer_id;
  value.producer_epoch = transaction.producer_epoch;
  value.transaction_timeout_ms = transaction.transaction_timeout_ms;
  value.transaction_status = static_cast<std::int8_t>(state);
  value.transaction_start_timestamp_ms = transaction.transaction_start_time_ms;
  auto& topics = value.transaction_partitions.emplace();
  for (const auto& topic : transaction.topics) {
    topics.push_back({.topic = topic.topic, .partition_ids = topic.partitions});
    std::ranges::sort(topics.back().partition_ids);  // Another order would count as a change.
  }
  if (state == TransactionState::ongoing && !shows_offsets)
    topics.push_back({.topic = kOffsetsTopic.name, .partition_ids = {0}});
  std::ranges::sort(topics, {}, &wire::TransactionLogValue::PartitionsSchema::topic);
  return {transaction_tombstone(transaction.transactional_id).key, encode_value(0, value)};
}

}  // namespace muir::server
