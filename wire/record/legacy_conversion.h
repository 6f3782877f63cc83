#pragma once

#include <cstddef>
#include <cstdint>

#include "wire/base/bytes.h"
#include "wire/base/ids.h"
#include "wire/base/result.h"

// Converts between the batches of format 2 and the messages of formats 0 and 1, for clients that know only those.
// Any thread may call these functions.
namespace muir::wire {

// Returns one batch with the records and the codec of `messages`, which are plain messages or one compressed wrapper.
// Their offsets and an incomplete last message are ignored.  Fails with crc_mismatch, with bad_record_count if the
// messages cannot form one batch, as BatchFrame::read, and as LegacyRecordReader::read.
Result<OwnedBytes> to_current_format(ByteView messages, std::size_t decompressed_bytes_max);

// A batch with more bytes than this in an old format is converted in parts, by several fetches.
inline constexpr std::size_t kConvertedBatchBytesMax = 8 << 20;

struct OldMessages {
  OwnedBytes bytes;
  std::uint64_t records = 0;
  std::size_t decompressed_bytes = 0;
  Offset end_offset = kNoOffset;  // After the last batch that was looked at.
};

// Converts stored batches to the format `magic`, and keeps their offsets and codecs.  It drops headers and markers, and
// the records below `from` that are not compressed.  It ends before a batch with zstd, and after the first batch when
// the result would be larger than `batches`.  Fails only if there is nothing to return: with unknown_compression for
// zstd, or as Decompressor and RecordReader.
Result<OldMessages> to_old_format(ByteView batches, std::int8_t magic, Offset from, std::size_t decompressed_bytes_max);

}  // namespace muir::wire
