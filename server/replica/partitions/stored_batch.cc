#include "server/replica/partitions/stored_batch.h"

#include <algorithm>
#include <utility>

namespace muir::server {

Task<Result<OwnedBytes>> read_stored_batch(std::shared_ptr<storage::Log> log, Offset offset, std::uint64_t bytes_max) {
  const auto slice = co_await log->reader().read(offset, bytes_max, true, log->log_end_offset());
  if (!slice) co_return slice.error();
  const auto plain = co_await log->reader().decrypt(*slice, true);
  if (!plain) co_return plain.error();
  OwnedBytes batch(plain->size_bytes);
  if (batch.empty()) co_return batch;
  const auto size = co_await plain->file->read(plain->position, batch);
  if (!size) co_return size.error();
  batch.resize(*size);
  co_return batch;
}

// Only the timestamps can be compared if a broker has deleted, compacted or compressed the original.
Task<bool> is_same_as_stored(std::shared_ptr<storage::Log> log, wire::BatchView sent, storage::AppendInfo original) {
  const bool has_same_end = sent.max_timestamp() == original.log_append_time;
  const auto bytes = co_await read_stored_batch(log, original.last_offset);
  if (!bytes) co_return has_same_end;
  const auto stored = wire::BatchView::parse(*bytes);
  if (!stored || stored->last_offset() != original.last_offset || stored->record_count() != sent.record_count() ||
      stored->has_delete_horizon())
    co_return has_same_end;
  if (stored->base_timestamp() != sent.base_timestamp()) co_return false;
  co_return stored->compression() != sent.compression() || std::ranges::equal(stored->records(), sent.records());
}

}  // namespace muir::server
