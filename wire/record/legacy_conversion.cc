#include "wire/record/legacy_conversion.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "wire/record/batch_builder.h"
#include "wire/record/legacy_records.h"
#include "wire/record/xxhash32.h"

namespace muir::wire {
namespace {

constexpr int kLogAppendTimeBit = 8;

// Calls `visit` for each complete message.  All must have the format `magic` and the right CRC.
template <class Visit>
Result<> visit_messages(ByteView messages, std::int8_t magic, const Visit& visit) {
  for (BatchWalker walker(messages);;) {
    const auto step = walker.next();
    if (!step) return step.error();
    if (!*step) return ok();
    if ((*step)->frame.magic != magic) return RecordErrc::bad_record_count;
    const auto message = LegacyBatchView::parse((*step)->bytes);
    if (!message) return message.error();
    if (!message->crc_is_valid()) return RecordErrc::crc_mismatch;
    if (const auto visited = visit(*message); !visited) return visited;
  }
}

template <class Int>
void append_integer(OwnedBytes& out, Int value) {
  out.resize(out.size() + sizeof(Int));
  store_big_endian(out.data() + out.size() - sizeof(Int), value);
}

void append_sized(OwnedBytes& out, const NullableBytes& bytes) {
  append_integer<std::int32_t>(out, bytes ? static_cast<std::int32_t>(bytes->size()) : -1);
  if (bytes) out.insert(out.end(), bytes->begin(), bytes->end());
}

void append_message(OwnedBytes& out, std::int8_t magic, int attributes, const RecordView& record) {
  const std::size_t begin = out.size();
  append_integer(out, record.offset.value);
  append_integer<std::int64_t>(out, 0);  // The size and the CRC.
  append_integer(out, magic);
  append_integer(out, static_cast<std::int8_t>(attributes));
  if (magic == 1) append_integer(out, record.timestamp);
  append_sized(out, record.key);
  append_sized(out, record.value);
  const MutableByteView message = MutableByteView(out).subspan(begin);
  store_big_endian(message.data() + sizeof(std::int64_t), static_cast<std::int32_t>(message.size() - kLogOverhead));
  store_big_endian(message.data() + kLogOverhead, legacy_crc(message.subspan(kBatchMagicAt)));
}

// Readers of format 0 expect that the checksum of the frame's header also covers its magic number (KAFKA-3160).
void use_old_lz4_checksum(OwnedBytes& frame) {
  constexpr std::size_t kChecksumAt = 6;
  frame[kChecksumAt] = static_cast<std::byte>(xxhash32(ByteView(frame).first(kChecksumAt)) >> 8);
}

// Writes the records of one batch in an old format.
class OldBatchWriter {
 public:
  OldBatchWriter(std::int8_t magic, CompressionType codec, bool has_log_append_time, Offset from, std::size_t bytes_max)
      : magic_(magic),
        codec_(codec),
        attributes_(magic == 1 && has_log_append_time ? kLogAppendTimeBit : 0),
        from_(from),
        bytes_max_(bytes_max) {}

  // Returns false if the writer is full.
  bool add(RecordView record) {
    const bool is_compressed = codec_ != CompressionType::none;
    // The earlier records of a wrapper must leave room for the wanted ones.
    if (record.offset < from_ && (!is_compressed || messages_.size() > bytes_max_ / 2)) return true;
    if (from_ <= wrapper_.offset && messages_.size() >= bytes_max_) return false;
    if (count_++ == 0) first_offset_ = record.offset;
    wrapper_.offset = record.offset;
    wrapper_.timestamp = std::max(wrapper_.timestamp, record.timestamp);
    if (is_compressed && magic_ == 1) record.offset.value = relative(record.offset);
    append_message(messages_, magic_, attributes_, record);
    return true;
  }

  // The result is empty if no record is wanted.
  Result<OwnedBytes> finish() {
    if (count_ == 0 || wrapper_.offset < from_) return OwnedBytes();
    if (codec_ == CompressionType::none) return std::move(messages_);
    OwnedBytes compressed, wrapper;
    if (const auto done = compress({codec_, {}}, messages_, compressed); !done) return done.error();
    if (magic_ == 0 && codec_ == CompressionType::lz4) use_old_lz4_checksum(compressed);
    wrapper_.value = ByteView(compressed);
    append_message(wrapper, magic_, attributes_ | static_cast<int>(codec_), wrapper_);
    return wrapper;
  }

  std::uint64_t count() const { return count_; }

 private:
  // The offsets of a damaged batch can be anything.
  std::int64_t relative(Offset offset) const {
    return static_cast<std::int64_t>(static_cast<std::uint64_t>(offset.value) -
                                     static_cast<std::uint64_t>(first_offset_.value));
  }

  const std::int8_t magic_;
  const CompressionType codec_;
  const int attributes_;
  const Offset from_;
  const std::size_t bytes_max_;
  OwnedBytes messages_;
  RecordView wrapper_{.offset = kNoOffset, .timestamp = kNoTimestamp};
  Offset first_offset_;
  std::uint64_t count_ = 0;
};

class DownConverter {
 public:
  DownConverter(std::int8_t magic, Offset from, std::size_t bytes_max, std::size_t decompressed_bytes_max)
      : magic_(magic), from_(from), bytes_max_(bytes_max), decompressed_bytes_max_(decompressed_bytes_max) {}

  // Returns whether the next batch may be added too.
  Result<bool> add(const BatchWalker::Step& step) {
    if (step.frame.is_v2()) {
      const auto batch = BatchView::parse(step.bytes);
      return batch ? add_batch(*batch) : batch.error();
    }
    const auto message = LegacyBatchView::parse(step.bytes);
    return message ? add_message(*message) : message.error();
  }

  OldMessages result;

 private:
  Result<bool> add_batch(const BatchView& batch) {
    if (batch.is_control() || batch.record_count() == 0) return append({}, 0, batch.end_offset(), true);
    if (!batch.compression_is_known() || batch.compression() == CompressionType::zstd)
      return RecordErrc::unknown_compression;
    const auto records = decompressor_.read_all(batch.compression(), batch.records(), decompressed_bytes_max_);
    if (!records) return records.error();
    result.decompressed_bytes += records->size();
    OldBatchWriter writer = writer_for(batch.compression(), batch.timestamp_type() == TimestampType::log_append_time);
    bool is_whole = true;
    RecordView record;
    for (RecordReader reader(batch, *records); is_whole && reader.has_next();) {
      if (const auto read = reader.next(record); !read) return read.error();
      is_whole = writer.add(record);
    }
    return finish(writer, batch.end_offset(), is_whole);
  }

  // A log of an old Kafka can still have such messages.
  Result<bool> add_message(const LegacyBatchView& message) {
    const Offset end{static_cast<std::int64_t>(static_cast<std::uint64_t>(message.last_offset().value) + 1)};
    if (message.magic() <= magic_) return append(message.bytes(), 0, end, true);
    const auto records = old_reader_.read(message, decompressed_bytes_max_);
    if (!records) return records.error();
    result.decompressed_bytes += old_reader_.messages().size();
    OldBatchWriter writer = writer_for(message.compression(), false);
    const bool is_whole = std::ranges::all_of(*records, [&](const RecordView& record) { return writer.add(record); });
    return finish(writer, end, is_whole);
  }

  OldBatchWriter writer_for(CompressionType codec, bool has_log_append_time) const {
    return {magic_, codec, has_log_append_time, from_, kConvertedBatchBytesMax};
  }

  Result<bool> finish(OldBatchWriter& writer, Offset end, bool is_whole) {
    const auto bytes = writer.finish();
    if (!bytes) return bytes.error();
    return append(*bytes, bytes->empty() ? 0 : writer.count(), end, is_whole);
  }

  bool append(ByteView bytes, std::uint64_t records, Offset end, bool is_whole) {
    if (!result.bytes.empty() && result.bytes.size() + bytes.size() > bytes_max_) return false;
    result.bytes.insert(result.bytes.end(), bytes.begin(), bytes.end());
    result.records += records;
    result.end_offset = end;
    return is_whole && result.decompressed_bytes < decompressed_bytes_max_;
  }

  const std::int8_t magic_;
  const Offset from_;
  const std::size_t bytes_max_;
  const std::size_t decompressed_bytes_max_;
  Decompressor decompressor_;
  LegacyRecordReader old_reader_;
};

}  // namespace

Result<OwnedBytes> to_current_format(ByteView messages, std::size_t decompressed_bytes_max) {
  const auto first = LegacyBatchView::parse(messages);
  if (!first) return first.error();
  std::size_t count = 0;
  const auto check = [&](const LegacyBatchView& message) -> Result<> {
    const bool has_wrapper = std::max(first->compression(), message.compression()) != CompressionType::none;
    return ++count > 1 && has_wrapper ? Result<>(RecordErrc::bad_record_count) : ok();
  };
  if (const auto checked = visit_messages(messages, first->magic(), check); !checked) return checked.error();

  LegacyRecordReader wrapper_reader, reader;
  const bool is_wrapped = first->compression() != CompressionType::none;
  if (is_wrapped) {
    const auto inner = wrapper_reader.decompress(*first, decompressed_bytes_max);
    if (!inner) return inner.error();
    messages = *inner;
  }
  BatchBuilder builder({.compression = {first->compression(), {}}});
  const auto copy = [&](const LegacyBatchView& message) -> Result<> {
    if (message.compression() != CompressionType::none) return RecordErrc::bad_record_count;
    const auto records = reader.read(message, 0);
    if (!records) return records.error();
    RecordView record = records->front();
    if (is_wrapped && first->has_log_append_time()) record.timestamp = first->max_timestamp();
    return builder.copy(record);
  };
  if (const auto copied = visit_messages(messages, first->magic(), copy); !copied) return copied.error();
  if (builder.record_count() == 0) return RecordErrc::bad_record_count;
  return builder.build();
}

Result<OldMessages> to_old_format(ByteView batches, std::int8_t magic, Offset from,
                                  std::size_t decompressed_bytes_max) {
  DownConverter converter(magic, from, batches.size(), decompressed_bytes_max);
  for (BatchWalker walker(batches);;) {
    const auto step = walker.next();
    const Result<bool> has_room = !step ? Result<bool>(step.error()) : *step ? converter.add(**step) : false;
    if (!has_room && converter.result.bytes.empty()) return has_room.error();
    if (!has_room || !*has_room) return std::move(converter.result);
  }
}

}  // namespace muir::wire
