#include "compat-tests/faults/simulation/clients/batches.h"

#include <algorithm>

#include "compat-tests/faults/simulation/system/journal.h"
#include "wire/record/batch.h"
#include "wire/record/batch_builder.h"
#include "wire/record/compression.h"
#include "wire/record/record.h"

namespace muir::simulation {
namespace {

constexpr std::size_t kDecompressedBatchBytesMax = 16 << 20;

wire::NullableBytes null_if_empty(std::string_view text) {
  return text.empty() ? wire::NullableBytes() : as_bytes(text);
}

[[noreturn]] void report_damaged_batch(std::string_view source, std::int64_t offset, std::string_view reason) {
  violation("damaged batch", fmt::format("{} offset={}: {}", source, offset, reason));
}

std::vector<Record> records_in_batch(const wire::BatchView& batch, wire::Decompressor& decompressor,
                                     std::string_view source) {
  const std::int64_t offset = batch.base_offset().value;
  if (!batch.crc_is_valid()) report_damaged_batch(source, offset, "wrong checksum");
  std::vector<Record> records;
  if (batch.record_count() == 0) return records;
  const auto bytes = decompressor.read_all(batch.compression(), batch.records(), kDecompressedBatchBytesMax);
  if (!bytes) report_damaged_batch(source, offset, bytes.error().message());
  for (wire::RecordReader reader(batch, *bytes); reader.has_next();) {
    wire::RecordView record;
    if (const auto read = reader.next(record); !read) report_damaged_batch(source, offset, read.error().message());
    records.push_back({.offset = record.offset.value,
                       .key = std::string(as_text(record.key.value_or(ByteView()))),
                       .value = std::string(as_text(record.value.value_or(ByteView()))),
                       .timestamp = record.timestamp,
                       .leader_epoch = batch.leader_epoch().value});
  }
  return records;
}

std::vector<wire::BatchView> whole_batches(ByteView bytes, std::string_view source) {
  std::vector<wire::BatchView> batches;
  std::int64_t end_offset = 0;
  for (wire::BatchWalker walker(bytes);;) {
    const auto step = walker.next();
    if (!step) report_damaged_batch(source, end_offset, step.error().message());
    if (!*step) return batches;
    const auto batch = wire::BatchView::parse((*step)->bytes);
    if (!batch) report_damaged_batch(source, end_offset, batch.error().message());
    if (batch->base_offset().value < end_offset) report_damaged_batch(source, end_offset, "offsets do not grow");
    end_offset = batch->end_offset().value;
    batches.push_back(*batch);
  }
}

}  // namespace

OwnedBytes encode_batch(const std::vector<Record>& records, const BatchAttributes& attributes) {
  wire::BatchBuilder builder({.compression = {.type = attributes.codec},
                              .producer_id = ProducerId{attributes.producer.id},
                              .producer_epoch = attributes.producer.epoch,
                              .base_sequence = attributes.sequence,
                              .is_transactional = attributes.is_transactional});
  const std::int64_t timestamp =
      attributes.timestamp.value_or(std::chrono::system_clock::now().time_since_epoch() / 1ms);
  for (const Record& record : records) {
    const auto appended = builder.append({timestamp, null_if_empty(record.key), null_if_empty(record.value)});
    if (!appended) violation("invalid request of a workload", appended.error().message());
  }
  auto batch = builder.build();
  if (!batch) violation("invalid request of a workload", batch.error().message());
  return std::move(*batch);
}

std::vector<Record> decode_batches(const wire::FetchResponse::PartitionData& fetched, std::int64_t& position,
                                   std::string_view source) {
  constexpr std::string_view kAbortMarkerKey("\0\0\0\0", 4);
  auto aborted = fetched.aborted_transactions.value_or(std::vector<wire::FetchResponse::AbortedTransaction>());
  wire::Decompressor decompressor;
  std::vector<Record> records;
  for (const wire::BatchView& batch : whole_batches(fetched.records.bytes, source)) {
    const auto contains_batch = [&](const auto& transaction) {
      return transaction.producer_id == batch.producer_id().value &&
             transaction.first_offset <= batch.last_offset().value;
    };
    const bool is_hidden =
        batch.is_control() || (batch.is_transactional() && std::ranges::any_of(aborted, contains_batch));
    for (Record& record : records_in_batch(batch, decompressor, source)) {
      if (batch.is_control() && record.key == kAbortMarkerKey) std::erase_if(aborted, contains_batch);
      if (!is_hidden && record.offset >= position) records.push_back(std::move(record));
    }
    position = std::max(position, batch.end_offset().value);
  }
  return records;
}

}  // namespace muir::simulation
