#pragma once

#include <cstdint>
#include <string_view>
#include <vector>

#include "server/coordinator/transaction/transaction_machine.h"
#include "server/replica/directories/topic_id_partition.h"
#include "server/request/request_context.h"
#include "storage/log/producers/transaction_guards.h"
#include "wire/base/task.h"

namespace muir::server {

// A batch that a request wants to append in a transaction, and then the result of its verification.
struct TransactionalWrite {
  PartitionKey key;
  std::string_view topic;
  std::int32_t base_sequence = wire::kNoSequence;
  wire::ErrorCode error = wire::ErrorCode::NONE;
  storage::TransactionChecks checks;     // For the append, which notices what has changed since the verification began.
  ProducerId stored_id = kNoProducerId;  // Set if the batch has another producer id than the coordinator knows.
};

// Returns whether the writes of this version are verified.  Only version 1 can do without.
bool is_verified(RequestContext& ctx, TransactionVersion version);

// Makes sure that the coordinator will write a marker to each partition before a batch opens a transaction there
// (KIP-890).  In version 2 this adds the partition to the transaction.  Partitions in which the transaction is open
// already cost no request.  `knows_abortable` says whether the client knows the error TRANSACTION_ABORTABLE.
Task<void> verify_writes(RequestContext& ctx, TransactionalProducer who, bool knows_abortable,
                         std::vector<TransactionalWrite*> writes);

// Returns the error for a version of a request that may be older than PRODUCER_FENCED (KIP-588).
inline wire::ErrorCode for_client(wire::ErrorCode error, bool knows_fenced) {
  return error == wire::ErrorCode::PRODUCER_FENCED && !knows_fenced ? wire::ErrorCode::INVALID_PRODUCER_EPOCH : error;
}

}  // namespace muir::server
