#pragma once

#include <optional>
#include <string_view>

#include "server/coordinator/machine/effects.h"
#include "server/coordinator/transaction/transaction_metadata.h"
#include "wire/base/result.h"

// The records of __transaction_state: server/coordinator/transaction/transaction-state.md.
namespace muir::server {

struct TransactionRecord {
  std::string_view transactional_id;         // Views the key.
  std::optional<TransactionMetadata> value;  // Empty for a tombstone.
};

// Fails if the bytes are malformed, or have an unknown type, version or state.
Result<TransactionRecord> parse_transaction_record(ByteView key, std::optional<ByteView> value);

// `transactional_id` has at most 32767 bytes.
CoordinatorRecord transaction_record(std::string_view transactional_id, const TransactionMetadata& metadata,
                                     TransactionVersion cluster_version);
CoordinatorRecord transaction_tombstone(std::string_view transactional_id);

}  // namespace muir::server
