#include "server/broker/tiering/segment_reader.h"

#include <algorithm>
#include <utility>

namespace muir::server {
namespace {

constexpr std::size_t kReadAheadSegmentsMax = 64;
constexpr std::int64_t kReadAheadBytesMax = 128 << 20;

// Adds the transactions whose markers are in [from, end).  Returns whether no later marker can matter.
bool add_aborted(const std::vector<storage::AbortedTxn>& index, Offset from, Offset end, StoredRecords& found) {
  auto txn = std::ranges::lower_bound(index, from, {}, &storage::AbortedTxn::last_offset);
  for (; txn != index.end() && txn->last_offset < end; ++txn) {
    if (txn->first_offset < found.aborted_bound) found.aborted.push_back(*txn);
    if (txn->is_last_to_reach(found.aborted_bound)) return true;
  }
  return false;
}

}  // namespace

SegmentReader::SegmentReader(TieringContext& context, RemoteMetadata& metadata)
    : context_(context), metadata_(metadata), pool_(context.settings.reader_threads, Pool::Standing::behind_shards) {}

Error SegmentReader::failed(const storage::RemotePartition& partition, const storage::StoreError& error) {
  context_.count(partition.topic, &TieringCounts::fetch_errors);
  context_.warn(Job::tiered_read, "Failed to read a remote segment", partition, error.message);
  if (error.kind == storage::StoreError::Kind::damaged) return storage::Errc::corrupt_batch;
  return ReplicaErrc::kafka_storage_error;
}

Result<SegmentReader::Located> SegmentReader::locate(ReplicaView& view, Offset offset) const {
  const storage::RemoteSegments* const segments = metadata_.segments_of(key_of(view.partition));
  if (segments == nullptr) return ReplicaErrc::replica_not_available;
  storage::complete_epochs(*segments, view.history);
  auto piece = storage::piece_at(*segments, view.history, offset);
  // A consumer would skip records whose metadata can be rebuilt.
  if (!piece)
    return offset < segments->deleted_end() ? ReplicaErrc::offset_out_of_range : ReplicaErrc::kafka_storage_error;
  Located located{{view.partition, *piece->segment, {}},
                  {.from = offset, .upper_bound = piece->end, .cipher = view.cipher}};
  auto& following = located.range.following;
  for (std::int64_t bytes = 0; bytes < kReadAheadBytesMax && following.size() < kReadAheadSegmentsMax;) {
    if (piece->end >= view.history.local_start) break;
    piece = storage::piece_at(*segments, view.history, piece->end);
    if (!piece) break;
    bytes += following.emplace_back(*piece->segment).size_bytes;
  }
  return located;
}

Task<Result<StoredRecords>> SegmentReader::read(ReplicaView view, RemoteQuery query, TransferOwner owner) {
  StoredRecords found;
  for (Offset from = query.from; from < query.upper_bound;) {
    if (from >= view.history.local_start) {
      found.continues_at = from;
      break;
    }
    auto located = locate(view, from);
    if (!located) {
      const bool is_read = co_await metadata_.catch_up(key_of(view.partition), context_.now());
      if (!is_read) co_return ReplicaErrc::replica_not_available;
      located = locate(view, from);
      if (!located) co_return located.error();
    }
    located->address.tenant = owner.tenant;
    storage::RemoteRange range = located->range;
    range.upper_bound = std::min(range.upper_bound, query.upper_bound);
    range.bytes_max = query.bytes_max;
    range.at_least_one_batch = query.at_least_one_batch;
    const auto call_store = [&] {
      const Troubles::Attempt attempt(Job::tiered_read, subject_of(view.partition));
      return context_.broker.store->read(located->address, range, query.reads_committed);
    };
    auto batches = co_await context_.transfer(pool_, owner, call_store);
    if (!batches && batches.error().kind == storage::StoreError::Kind::busy) break;
    if (!batches) co_return failed(view.partition, batches.error());
    troubles().clear(Job::tiered_read, subject_of(view.partition));
    from = range.upper_bound;
    if (batches->is_past_last_batch) continue;
    found.records = std::move(batches->records);
    found.aborted_bound = batches->aborted_bound;
    if (!query.reads_committed || found.records.size_bytes == 0) break;
    const auto collected = co_await collect_aborted(view, std::move(*located), owner, found);
    if (!collected) co_return collected.error();
    break;
  }
  co_return found;
}

// Reads only indexes that have entries, and only until an entry proves that no older transaction was open.
Task<Result<void>> SegmentReader::collect_aborted(const ReplicaView& view, Located first, TransferOwner owner,
                                                  StoredRecords& found) {
  storage::SegmentAddress address = std::move(first.address);
  for (Offset from = first.range.from;;) {
    const Offset end = view.history.common_end(address.segment).value_or(from);
    if (from < end && !address.segment.is_txn_index_empty) {
      const auto call_store = [&] { return context_.broker.store->aborted(address); };
      const auto index = co_await context_.transfer(pool_, owner, call_store);
      if (!index) co_return failed(view.partition, index.error());
      if (add_aborted(**index, from, end, found)) co_return ok();
    }
    from = std::max(from, end);
    const storage::RemoteSegments* const segments = metadata_.segments_of(key_of(view.partition));
    if (segments == nullptr) co_return ReplicaErrc::replica_not_available;
    const auto next = storage::next_piece_with_aborts(*segments, view.history, from);
    if (!next) {
      found.later_markers = std::max(from, view.history.local_start);
      co_return ok();
    }
    address.segment = *next->segment;
  }
}

Task<Result<std::optional<storage::TimestampedOffset>>> SegmentReader::find(ReplicaView view, std::int64_t timestamp,
                                                                            TransferOwner owner) {
  const PartitionKey key = key_of(view.partition);
  if (metadata_.segments_of(key) == nullptr) co_await metadata_.catch_up(key, context_.now());
  for (Offset from = view.history.log_start;;) {
    const storage::RemoteSegments* const segments = metadata_.segments_of(key);
    if (segments == nullptr) co_return ReplicaErrc::replica_not_available;
    storage::complete_epochs(*segments, view.history);
    const auto piece = storage::piece_by_time(*segments, view.history, from, timestamp);
    if (!piece) co_return std::optional<storage::TimestampedOffset>();
    const storage::SegmentAddress address{view.partition, *piece->segment, owner.tenant};
    const storage::RemoteRange range{
        .from = std::max(from, address.segment.start_offset), .upper_bound = piece->end, .cipher = view.cipher};
    const auto call_store = [&] {
      return context_.broker.store->find(address, range, timestamp, view.config.decompression_limits());
    };
    const auto found = co_await context_.transfer(pool_, owner, call_store);
    if (!found) co_return failed(view.partition, found.error());
    if (const auto& record = *found)
      co_return std::optional(storage::TimestampedOffset{record->timestamp, record->offset, record->leader_epoch});
    from = range.upper_bound;
  }
}

}  // namespace muir::server
