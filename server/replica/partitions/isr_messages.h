#pragma once

#include "server/replica/partitions/partition.h"
#include "wire/schema/alter_partition_request.h"
#include "wire/schema/alter_partition_response.h"

// The changes of ISRs that leaders propose to the controller, as messages of Kafka (KIP-497).
namespace muir::server {

void add_proposal(const PartitionKey& key, const storage::IsrProposal& proposal, wire::AlterPartitionRequest& request);

// Tells the leader what became of its proposal.  `response` is null if the controller did not decide about it.
void take_decision(Partition& partition, std::uint64_t proposal_id, const wire::AlterPartitionResponse* response);

}  // namespace muir::server
