#include "server/cli/dump/dumped_batch.h"

#include <vector>

#include "server/config/files/config_text.h"
#include "wire/codec/utf8.h"

namespace muir::server {
namespace {

constexpr std::size_t kDecompressedBytesMax = std::size_t{1} << 30;
constexpr std::string_view kCodecNames[] = {"none", "gzip", "snappy", "lz4", "zstd", "unknown", "unknown", "encrypted"};

std::string_view codec_name(wire::CompressionType type) { return kCodecNames[static_cast<std::size_t>(type)]; }

std::int64_t dumped_size_of(const wire::NullableBytes& bytes) { return bytes ? std::ssize(*bytes) : -1; }

std::string header_keys(const wire::RecordView& record) {
  std::vector<std::string> keys;
  for (const wire::RecordHeader& header : record.headers) keys.push_back(wire::replace_invalid_utf8(header.key));
  return join(keys, ",");
}

std::int32_t sequence_of(const wire::BatchView& batch, const wire::RecordView& record) {
  if (batch.base_sequence() < 0) return wire::kNoSequence;
  const auto delta = static_cast<std::uint64_t>(record.offset.value) -  // Wraps, because the bytes may be damaged.
                     static_cast<std::uint64_t>(batch.base_offset().value);
  return wire::increment_sequence(batch.base_sequence(), static_cast<std::int32_t>(delta));
}

}  // namespace

std::string java_optional(std::optional<std::int64_t> value) {
  return value ? fmt::format("OptionalLong[{}]", *value) : "OptionalLong.empty";
}

DumpResult<DumpedBatch> DumpedBatch::parse(ByteView bytes) {
  DumpedBatch batch;
  const auto current = wire::BatchView::parse(bytes);
  if (current) {
    batch.current_ = *current;
    return batch;
  }
  if (current.error() != wire::RecordErrc::old_format)
    return dump_error("a batch is corrupt: {}", current.error().message());
  const auto legacy = wire::LegacyBatchView::parse(bytes);
  if (!legacy) return dump_error("a message is corrupt: {}", legacy.error().message());
  batch.legacy_ = *legacy;
  return batch;
}

bool DumpedBatch::is_encrypted() const { return current_ && codec_name(current_->compression()) == "encrypted"; }

std::string_view DumpedBatch::timestamp_type() const {
  if (legacy_ && legacy_->magic() == 0) return "NoTimestampType";
  const bool is_of_broker =
      current_ ? current_->timestamp_type() == wire::TimestampType::log_append_time : legacy_->has_log_append_time();
  return is_of_broker ? "LogAppendTime" : "CreateTime";
}

std::string DumpedBatch::describe(std::int64_t position) const {
  const auto ending = [&](const auto& batch, int magic) {
    return fmt::format("position: {} {}: {} size: {} magic: {} compresscodec: {} crc: {} isvalid: {}", position,
                       timestamp_type(), max_timestamp(), batch.size_bytes(), magic, codec_name(batch.compression()),
                       batch.crc(), batch.crc_is_valid());
  };
  if (legacy_) return fmt::format("offset: {} {}", last_offset(), ending(*legacy_, legacy_->magic()));
  const wire::BatchView& batch = *current_;
  return fmt::format(
      "baseOffset: {} lastOffset: {} count: {} baseSequence: {} lastSequence: {} producerId: {} producerEpoch: {} "
      "partitionLeaderEpoch: {} isTransactional: {} isControl: {} deleteHorizonMs: {} {}",
      batch.base_offset().value, last_offset(), batch.record_count(), batch.base_sequence(), batch.last_sequence(),
      batch.producer_id().value, batch.producer_epoch(), batch.leader_epoch().value, batch.is_transactional(),
      batch.is_control(), java_optional(batch.delete_horizon_ms()), ending(batch, wire::kMagicV2));
}

std::string DumpedBatch::describe(const wire::RecordView& record) const {
  return fmt::format("| offset: {} {}: {} keySize: {} valueSize: {}", record.offset.value, timestamp_type(),
                     record.timestamp, dumped_size_of(record.key), dumped_size_of(record.value));
}

DumpError DumpedBatch::unreadable(const Error& error) const {
  return dump_error("cannot read the records of the batch that ends at offset {}: {}", last_offset(), error.message());
}

DumpResult<> DumpedBatch::for_each_record(const Visitor& visit) const {
  if (legacy_) return for_each_legacy_record(visit);
  if (!current_->compression_is_known()) return unreadable(wire::RecordErrc::unknown_compression);
  if (current_->record_count() == 0) return {};
  wire::Decompressor decompressor;
  const auto records = decompressor.read_all(current_->compression(), current_->records(), kDecompressedBytesMax);
  if (!records) return unreadable(records.error());
  wire::RecordView record;
  for (wire::RecordReader reader(*current_, *records); reader.has_next();) {
    if (const auto read = reader.next(record); !read) return unreadable(read.error());
    auto visited = visit(record, fmt::format("{} sequence: {} headerKeys: [{}]", describe(record),
                                             sequence_of(*current_, record), header_keys(record)));
    if (!visited) return visited;
  }
  return {};
}

DumpResult<> DumpedBatch::for_each_legacy_record(const Visitor& visit) const {
  wire::LegacyRecordReader reader;
  const auto records = reader.read(*legacy_, kDecompressedBytesMax);
  if (!records) return unreadable(records.error());
  ByteView messages = reader.messages();
  for (const wire::RecordView& record : *records) {
    const auto message = wire::LegacyBatchView::parse(messages);
    if (!message) return unreadable(message.error());
    messages = messages.subspan(record.size_bytes);
    auto visited =
        visit(record, fmt::format("{} isValid: {} crc: {}", describe(record), message->crc_is_valid(), message->crc()));
    if (!visited) return visited;
  }
  return {};
}

}  // namespace muir::server
