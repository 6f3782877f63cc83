#include "server/client/records/fetched_records.h"

#include <algorithm>

#include "wire/record/batch.h"
#include "wire/record/legacy_batch.h"

namespace muir::server {
namespace {

ClientError damaged(const Error& error) { return client_error("damaged records: " + error.message()); }

}  // namespace

ClientResult<bool> FetchedRecords::read(ByteView bytes, std::vector<Aborted> aborted, std::int64_t& position,
                                        const Consumer& consume) {
  std::vector<std::int64_t> aborting;  // Producers whose transaction was aborted and has not ended yet.
  wire::BatchWalker batches(bytes);
  for (;;) {
    const auto step = batches.next();
    if (!step) return damaged(step.error());
    if (!*step) return true;
    if (!(*step)->frame.is_v2()) {
      const auto wants_more = read_legacy((*step)->bytes, position, consume);
      if (!wants_more || !*wants_more) return wants_more;
      continue;
    }
    const auto batch = wire::BatchView::parse((*step)->bytes);
    if (!batch) return damaged(batch.error());
    if (!batch->crc_is_valid()) return client_error("damaged records: the CRC of a batch is wrong");
    if (!is_aborted(*batch, aborted, aborting) && !batch->is_control()) {
      const auto wants_more = read_batch(*batch, position, consume);
      if (!wants_more || !*wants_more) return wants_more;
    }
    position = std::max(position, batch->end_offset().value);
  }
}

bool FetchedRecords::is_aborted(const wire::BatchView& batch, std::vector<Aborted>& aborted,
                                std::vector<std::int64_t>& producers) {
  std::erase_if(aborted, [&](const Aborted& one) {
    if (one.first_offset > batch.last_offset().value) return false;
    producers.push_back(one.producer_id);
    return true;
  });
  const auto producer = std::ranges::find(producers, batch.producer_id().value);
  if (!batch.is_transactional() || producer == producers.end()) return false;
  if (batch.is_control()) producers.erase(producer);  // The marker that ends the aborted transaction.
  return true;
}

ClientResult<bool> FetchedRecords::read_batch(const wire::BatchView& batch, std::int64_t& position,
                                              const Consumer& consume) {
  const auto records = decompressor_.read_all(batch.compression(), batch.records(), decompressed_bytes_max_);
  if (!records) return damaged(records.error());
  timestamp_type_ = batch.timestamp_type();
  wire::RecordReader reader(batch, *records);
  while (reader.has_next()) {
    wire::RecordView record;
    const auto read = reader.next(record);
    if (!read) return damaged(read.error());
    if (record.offset.value < position) continue;
    position = record.offset.value + 1;
    if (!consume(record)) return false;
  }
  return true;
}

ClientResult<bool> FetchedRecords::read_legacy(ByteView message, std::int64_t& position, const Consumer& consume) {
  const auto batch = wire::LegacyBatchView::parse(message);
  if (!batch) return damaged(batch.error());
  const auto records = legacy_reader_.read(*batch, decompressed_bytes_max_);
  if (!records) return damaged(records.error());
  timestamp_type_ =
      batch->has_log_append_time() ? wire::TimestampType::log_append_time : wire::TimestampType::create_time;
  for (const wire::RecordView& record : *records) {
    if (record.offset.value < position) continue;
    position = record.offset.value + 1;
    if (!consume(record)) return false;
  }
  return true;
}

}  // namespace muir::server
