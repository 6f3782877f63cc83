#include "storage/log/segment/record_search.h"

#include "storage/log/files/errc.h"
#include "wire/record/compression.h"
#include "wire/record/legacy_records.h"
#include "wire/record/record.h"

namespace muir::storage {
namespace {

// Records above a limit are sound, and of interest to the client that asked for a time.
Errc search_failure(const Error& error) {
  const bool is_above_limit =
      error == wire::RecordErrc::record_too_large || error == wire::RecordErrc::decompressed_too_large;
  return is_above_limit ? Errc::invalid_record : Errc::corrupt_segment;
}

Result<std::optional<TimestampOffset>> first_in_old(const wire::LegacyBatchView& message, std::int64_t timestamp,
                                                    Offset from, wire::DecompressionLimits limits) {
  if (message.magic() == 0) return std::optional<TimestampOffset>{};  // Format 0 has no times.
  wire::LegacyRecordReader reader;
  const auto records = reader.read(message, limits.batch_bytes_max);
  if (!records) return search_failure(records.error());
  for (const wire::RecordView& record : *records) {
    if (record.timestamp >= timestamp && record.offset >= from)
      return std::optional(TimestampOffset{record.timestamp, record.offset});
  }
  return std::optional<TimestampOffset>{};
}

}  // namespace

Result<std::optional<TimestampOffset>> first_record_at_or_after(ByteView bytes, std::int64_t timestamp, Offset from,
                                                                wire::DecompressionLimits limits) {
  if (const auto message = wire::LegacyBatchView::parse(bytes)) return first_in_old(*message, timestamp, from, limits);
  const auto batch = wire::BatchView::parse(bytes);
  if (!batch || !batch->compression_is_known()) return Errc::corrupt_segment;
  wire::Decompressor decompressor;
  const auto records = decompressor.read_all(batch->compression(), batch->records(), limits.batch_bytes_max);
  if (!records) return search_failure(records.error());
  wire::RecordReader reader(*batch, *records, limits.record_bytes_max);
  wire::RecordView record;
  while (reader.has_next()) {
    if (const auto read = reader.next(record); !read) return search_failure(read.error());
    if (record.timestamp >= timestamp && record.offset >= from)
      return std::optional(TimestampOffset{record.timestamp, record.offset});
  }
  return std::optional<TimestampOffset>{};
}

}  // namespace muir::storage
