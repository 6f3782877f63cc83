#include "storage/log/batches/state_records.h"

#include "storage/log/files/errc.h"

namespace muir::storage {

const wire::RecordView* StateRecords::next() {
  while (!reader_ || !reader_->has_next()) {
    end_offset_ = batch_end_;
    const auto has_begun = begin_batch();
    error_ = has_begun.error();
    if (!has_begun || !*has_begun) return nullptr;
  }
  error_ = reader_->next(record_).error();
  return error_ ? nullptr : &record_;
}

Result<bool> StateRecords::begin_batch() {
  constexpr Offset kOffsetMax{std::int64_t{1} << 62};
  if (rest_.empty() || bytes_max_ <= read_bytes_) return false;
  const auto batch = wire::BatchView::parse(rest_);
  if (!batch) return end_offset_ == kNoOffset ? Result<bool>(batch.error()) : false;
  const bool is_in_range = Offset{0} <= batch->base_offset() && batch->base_offset() <= kOffsetMax &&
                           batch->base_offset() < batch->end_offset();
  if (!is_in_range || !batch->crc_is_valid() || !batch->compression_is_known()) return Errc::corrupt_batch;
  const auto records = decompressor_.read_all(batch->compression(), batch->records(), bytes_max_);
  if (!records) return records.error();
  if (!batch->is_control()) reader_.emplace(*batch, *records);
  read_bytes_ += records->size();
  batch_end_ = batch->end_offset();
  rest_ = rest_.subspan(batch->size_bytes());
  return true;
}

}  // namespace muir::storage
