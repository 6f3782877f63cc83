#pragma once

#include "server/config/keys/schema_keys.h"
#include "server/registry/parsed_schemas.h"
#include "wire/base/bytes.h"
#include "wire/record/record_summary.h"

namespace muir::server {

// The records of a batch that break the rules of their topic.
struct BatchVerdict {
  static constexpr std::size_t kReasonsMax = 100;

  std::vector<std::pair<std::int32_t, std::string>> reasons;  // With the indexes of the first ones.
  std::size_t count = 0;
  std::optional<wire::RecordSummaries> summary;  // Saves the log a second decompression.
  bool has_unknown_id = false;                   // A newer view may have it.
  bool needs_thread = false;                     // The check has given up.
};

// Checks the batches that a producer sends to one topic.  Pure.
struct BatchCheck {
  // Finds nothing in a batch with a wrong CRC, which the log rejects with Kafka's error.  On a shard it gives up on
  // long work.
  BatchVerdict run(const RegistryView& view, ByteView batch, bool is_on_shard) const;

  ValidationRules rules;
  std::string_view topic;  // As the clients of the registry name it.
  std::size_t decompressed_bytes_max = 0;
};

}  // namespace muir::server
