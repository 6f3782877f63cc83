#pragma once

#include <algorithm>
#include <optional>
#include <string>

#include "storage/log/batches/batch_scanner.h"
#include "storage/log/batches/unprotected_fields.h"
#include "storage/log/compaction/cleanable_log.h"
#include "storage/log/files/file_names.h"
#include "storage/log/segment/log_encryption.h"

namespace muir::storage {

// Reads one closed segment from its first batch to its last, on any thread: by the name of its file, not through the
// Segment, which belongs to a shard.  Blocking.
class SegmentBatches {
 public:
  static Result<SegmentBatches> open(Disk& disk, const CleanableLog& log, const CleanableSegment& segment,
                                     std::size_t chunk_bytes) {
    auto file =
        disk.open(log.directory + "/" + offset_file_name(segment.base_offset, kLogSuffix), OpenMode::read).get();
    if (!file) return file.error();
    const auto next = std::ranges::upper_bound(log.segments, segment.base_offset, {}, &CleanableSegment::base_offset);
    return SegmentBatches(std::move(*file), segment,
                          next == log.segments.end() ? log.log_end_offset : next->base_offset, chunk_bytes, log.cipher);
  }

  // Returns the header of the next batch, or nothing at the end.  Fails with corrupt_segment if no whole batch is left,
  // or if offsets overlap: the CRC does not cover them, and they decide which record of a key is the newest.
  Result<std::optional<BatchHeader>> next() {
    const auto batch = scanner_.next().get();
    if (!batch) return batch.error();
    if (!*batch && scanner_.position() != size_bytes_) return Errc::corrupt_segment;
    if (!*batch) return std::optional<BatchHeader>{};
    const BatchHeader& header = (*batch)->header;
    if (header.base_offset < end_offset_ || has_raised_base_offset(header, end_offset_, next_segment_))
      return Errc::corrupt_segment;
    end_offset_ = header.last_offset() + 1;
    return std::optional(header);
  }

  // All of that batch, decrypted; valid until the next call.
  Result<ByteView> bytes() {
    const auto stored = scanner_.bytes().get();
    return stored ? decrypt_copy(cipher_.get(), *stored, decrypted_) : stored;
  }

 private:
  SegmentBatches(FilePtr file, const CleanableSegment& segment, Offset next_segment, std::size_t chunk_bytes,
                 std::shared_ptr<const LogCipher> cipher)
      : scanner_(std::move(file), 0, segment.size_bytes, chunk_bytes),
        size_bytes_(segment.size_bytes),
        end_offset_(segment.base_offset),
        next_segment_(next_segment),
        cipher_(std::move(cipher)) {}

  BatchScanner scanner_;
  std::uint32_t size_bytes_;
  Offset end_offset_;  // The batches so far end here.
  Offset next_segment_;
  std::shared_ptr<const LogCipher> cipher_;
  OwnedBytes decrypted_;
};

}  // namespace muir::storage
