#pragma once

#include <cstdint>
#include <span>
#include <string>

#include "server/broker/share/in_flight_records.h"
#include "wire/base/bytes.h"

namespace muir::server {

// The share partition that dead letters come from, with the names that its clients use.
struct DeadLetterOrigin {
  std::string group_id;
  std::string topic;
  PartitionId partition;
};

struct DeadLetterBatch {
  OwnedBytes bytes;
  Offset end;  // It has the letters below this offset: at least one.
};

// Returns a batch for a dead-letter topic (KIP-1191), with one record for each of the first offsets of `letters`, which
// is not empty.  The headers of a record say where it comes from and why.
//
// `originals` are consecutive batches of the source log, or empty.  Keys and values are copied from them, and the batch
// ends where they end.  A record has neither if its original is missing, unreadable, or too large for `bytes_max`.
// Decompresses, so it may take long.
DeadLetterBatch make_dead_letter_batch(const DeadLetterOrigin& origin, std::span<const DeadLetters> letters,
                                       ByteView originals, std::size_t bytes_max, std::int64_t timestamp);

}  // namespace muir::server
