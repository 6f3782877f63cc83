#pragma once

#include <unordered_map>

#include "server/replica/partitions/partition.h"
#include "wire/schema/alter_partition_request.h"
#include "wire/schema/alter_partition_response.h"

// The changes of ISRs that leaders propose to the controller, as messages of Kafka (KIP-497).
namespace muir::server {

// Collects proposals in the topics of a request.
class IsrRequestBuilder {
 public:
  // `request` has no topics yet, and outlives this object.
  explicit IsrRequestBuilder(wire::AlterPartitionRequest& request) : request_(request) {}

  void add(const PartitionKey& key, const storage::IsrProposal& proposal);

 private:
  wire::AlterPartitionRequest& request_;
  std::unordered_map<Uuid, std::size_t> topic_indexes_;
};

// The decisions of one response, by partition.
class IsrDecisions {
 public:
  // `response` outlives this object.  It is null if the controller did not decide about the request.
  explicit IsrDecisions(const wire::AlterPartitionResponse* response);

  // Tells the leader what became of its proposal.
  void tell(Partition& partition, std::uint64_t proposal_id) const;

 private:
  std::unordered_map<PartitionKey, const wire::AlterPartitionResponse::PartitionData*> by_partition_;
};

}  // namespace muir::server
