#pragma once

#include <cstddef>
#include <cstdint>

#include "server/metadata/calls/link_error.h"
#include "server/metadata/links/written_ranges.h"
#include "wire/base/bytes.h"
#include "wire/base/ids.h"

// Prepares the records that a source has sent for the log.  Pure.
namespace muir::server {

inline constexpr Offset kSourceOffsetMax{std::int64_t{1} << 62};

// Whole batches for one append.  Their CRCs are not checked yet.
struct CopyPiece {
  static constexpr std::size_t kBytesMax = 512 << 10;  // A single batch may be larger.
  static constexpr std::size_t kBatchesMax = 512;

  ByteView bytes;
  Offset begin = kNoOffset;
  Offset end = kNoOffset;
  Epoch highest_epoch = kNoEpoch;
  ProducerId highest_producer_id = kNoProducerId;
  Offset last_plain_offset = kNoOffset;  // In the last batch without a producer id.
  bool has_gaps = false;                 // Compaction has removed records before or in it.
  WrittenRanges data;                    // Its batches, without markers.
};

// Removes the next piece from the front of `records`, and skips the batches that end at or below `from`.  The piece is
// empty if no whole batch is left.  Its offsets increase, and fit into one segment.
LinkResult<CopyPiece> take_piece(ByteView& records, Offset from);

// Returns whether the first batch of `fetched` shows that the source has other records than the batch `stored`.  The
// fetch was at the last offset of `stored`.
bool contradicts(ByteView fetched, ByteView stored);

// Returns a batch without records from `begin` up to `end`, or as far as a batch can reach.
OwnedBytes empty_batch(Offset begin, Offset end, Epoch epoch);

}  // namespace muir::server
