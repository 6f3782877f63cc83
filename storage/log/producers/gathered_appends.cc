#include "storage/log/producers/gathered_appends.h"

#include <algorithm>
#include <utility>

namespace muir::storage {
namespace {

bool continues(const BatchHeader& last, const BatchHeader& next) {
  if (last.is_transactional() || next.is_transactional() || last.base_sequence < 0) return false;
  return next.producer_epoch == last.producer_epoch &&
         next.base_sequence == wire::increment_sequence(last.last_sequence(), 1);
}

}  // namespace

void AppendBatches::add(const wire::BatchView& batch) {
  const BatchHeader header = BatchHeader::of(batch);
  add(header, header.is_control() && header.has_producer_id() ? EndTxnMarker::of(batch) : std::nullopt);
}

void AppendBatches::add(const BatchHeader& header, std::optional<EndTxnMarker> marker) {
  if (header.last_offset() < header.base_offset) offsets_increase = false;
  if (!headers.empty() && header.base_offset <= headers.back().last_offset()) offsets_increase = false;
  max_timestamp = std::max(max_timestamp, header.max_timestamp);
  headers.push_back(header);
  markers.push_back(marker);
}

Offset GatheredAppends::end_offset(Offset log_end_offset) const {
  return appends_.empty() ? log_end_offset : appends_.back().headers.back().last_offset() + 1;
}

bool GatheredAppends::has_room_for(const AppendBatches& next) const {
  if (appends_.size() >= kAppendsMax || size_bytes_ + next.bytes.size() > kBytesMax) return false;
  const BatchHeader& header = next.headers.front();
  const BatchHeader* const last = header.has_producer_id() ? last_batch_of(header.producer_id) : nullptr;
  return last == nullptr || continues(*last, header);
}

const BatchHeader* GatheredAppends::last_batch_of(ProducerId producer_id) const {
  const auto found = std::find_if(appends_.rbegin(), appends_.rend(), [&](const AppendBatches& append) {
    return append.headers.back().producer_id == producer_id;
  });
  return found == appends_.rend() ? nullptr : &found->headers.back();
}

void GatheredAppends::add(AppendBatches batches) {
  size_bytes_ += batches.bytes.size();
  appends_.push_back(std::move(batches));
}

void GatheredAppends::clear() {
  appends_.clear();
  size_bytes_ = 0;
}

}  // namespace muir::storage
