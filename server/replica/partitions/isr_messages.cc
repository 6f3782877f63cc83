#include "server/replica/partitions/isr_messages.h"

#include <algorithm>

namespace muir::server {
namespace {

using storage::IsrRefusal;
using wire::ErrorCode;
using Request = wire::AlterPartitionRequest;
using Response = wire::AlterPartitionResponse;

IsrRefusal refusal_of(ErrorCode error) {
  switch (error) {
    case ErrorCode::INELIGIBLE_REPLICA:
    case ErrorCode::OPERATION_NOT_ATTEMPTED:
      return IsrRefusal::not_applied;
    case ErrorCode::UNKNOWN_TOPIC_OR_PARTITION:
    case ErrorCode::UNKNOWN_TOPIC_ID:
    case ErrorCode::FENCED_LEADER_EPOCH:
    case ErrorCode::INVALID_UPDATE_VERSION:
    case ErrorCode::INVALID_REQUEST:
    case ErrorCode::NEW_LEADER_ELECTED:
      return IsrRefusal::await_metadata;
    default:
      return IsrRefusal::try_again;
  }
}

const Response::PartitionData* find(const Response& response, const PartitionKey& key) {
  for (const auto& topic : response.topics)
    for (const auto& partition : topic.partitions)
      if (topic.topic_id == key.topic_id && partition.partition_index == key.partition.value) return &partition;
  return nullptr;
}

}  // namespace

void add_proposal(const PartitionKey& key, const storage::IsrProposal& proposal, Request& request) {
  auto topic = std::ranges::find(request.topics, key.topic_id, &Request::TopicData::topic_id);
  if (topic == request.topics.end()) {
    topic = request.topics.emplace(request.topics.end());
    topic->topic_id = key.topic_id;
  }
  auto& partition = topic->partitions.emplace_back();
  partition.partition_index = key.partition.value;
  partition.leader_epoch = proposal.leader_epoch.value;
  partition.partition_epoch = proposal.partition_epoch;
  for (const storage::IsrMember& member : proposal.isr) {
    auto& broker = partition.new_isr_with_epochs.emplace_back();
    broker.broker_id = member.broker.value;
    broker.broker_epoch = member.broker_epoch;
  }
}

void take_decision(Partition& partition, std::uint64_t proposal_id, const Response* response) {
  const auto* const decided = response == nullptr ? nullptr : find(*response, partition.id().key);
  if (decided == nullptr) return partition.roles().isr_refused(proposal_id, IsrRefusal::try_again);
  if (decided->error_code != ErrorCode::NONE)
    return partition.roles().isr_refused(proposal_id, refusal_of(decided->error_code));
  storage::IsrDecision decision{Epoch{decided->leader_epoch}, decided->partition_epoch, {}};
  for (const std::int32_t broker : decided->isr) decision.isr.push_back(NodeId{broker});
  partition.roles().isr_decided(proposal_id, decision);
}

}  // namespace muir::server
