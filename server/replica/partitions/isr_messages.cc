#include "server/replica/partitions/isr_messages.h"

namespace muir::server {
namespace {

using storage::IsrRefusal;
using wire::ErrorCode;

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

}  // namespace

void IsrRequestBuilder::add(const PartitionKey& key, const storage::IsrProposal& proposal) {
  const auto [topic, is_new] = topic_indexes_.try_emplace(key.topic_id, request_.topics.size());
  if (is_new) request_.topics.emplace_back().topic_id = key.topic_id;
  auto& partition = request_.topics[topic->second].partitions.emplace_back();
  partition.partition_index = key.partition.value;
  partition.leader_epoch = proposal.leader_epoch.value;
  partition.partition_epoch = proposal.partition_epoch;
  for (const storage::IsrMember& member : proposal.isr) {
    auto& broker = partition.new_isr_with_epochs.emplace_back();
    broker.broker_id = member.broker.value;
    broker.broker_epoch = member.broker_epoch;
  }
}

IsrDecisions::IsrDecisions(const wire::AlterPartitionResponse* response) {
  if (response == nullptr) return;
  for (const auto& topic : response->topics)
    for (const auto& partition : topic.partitions)
      by_partition_.emplace(PartitionKey{topic.topic_id, PartitionId{partition.partition_index}}, &partition);
}

void IsrDecisions::tell(Partition& partition, std::uint64_t proposal_id) const {
  const auto found = by_partition_.find(partition.id().key);
  if (found == by_partition_.end()) return partition.roles().isr_refused(proposal_id, IsrRefusal::try_again);
  const auto* const decided = found->second;
  if (decided->error_code != ErrorCode::NONE)
    return partition.roles().isr_refused(proposal_id, refusal_of(decided->error_code));
  storage::IsrDecision decision{Epoch{decided->leader_epoch}, decided->partition_epoch, {}};
  for (const std::int32_t broker : decided->isr) decision.isr.push_back(NodeId{broker});
  partition.roles().isr_decided(proposal_id, decision);
}

}  // namespace muir::server
