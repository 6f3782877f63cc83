#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include "compat-tests/faults/simulation/clients/records.h"
#include "wire/record/compression_type.h"
#include "wire/schema/fetch_response.h"

namespace muir::simulation {

// A producer id with its epoch.  The default is a producer that is not idempotent.
struct ProducerIdentity {
  std::int64_t id = -1;
  std::int16_t epoch = -1;
};

struct BatchAttributes {
  ProducerIdentity producer;
  std::int32_t sequence = -1;
  bool is_transactional = false;
  wire::CompressionType codec = wire::CompressionType::none;
  std::optional<std::int64_t> timestamp;  // All records get it.  The default is the current time.
};

// Returns one batch.
OwnedBytes encode_batch(const std::vector<Record>& records, const BatchAttributes& attributes = {});

// Returns the records from `position` on, without control records and aborted transactions, and moves `position` past
// the last whole batch.  Damaged batches and offsets that do not grow are violations, whose details name `source`.
std::vector<Record> decode_batches(const wire::FetchResponse::PartitionData& fetched, std::int64_t& position,
                                   std::string_view source);

}  // namespace muir::simulation
