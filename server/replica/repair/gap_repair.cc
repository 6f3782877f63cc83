#include "server/replica/repair/gap_repair.h"

#include <algorithm>
#include <limits>
#include <utility>

#include "server/replica/partitions/remote_logs.h"
#include "server/replica/partitions/special_timestamp.h"
#include "server/runtime/log.h"
#include "wire/record/batch_builder.h"

namespace muir::server {
namespace {

// Followers and consumers reach the end of a log only by a batch, so compaction leaves such a one too.
OwnedBytes empty_last_batch(const storage::Log& log, Offset from) {
  const Offset last = log.log_end_offset() + -1;
  const wire::BatchBuilder builder({.base_offset = std::max(from, last + -std::numeric_limits<std::int32_t>::max()),
                                    .leader_epoch = log.leader_epochs().epoch_for_offset(last).value_or(Epoch{0}),
                                    .last_offset = last});
  return builder.build().value();
}

}  // namespace

Task<Result<bool>> GapRepair::run() {
  if (RemoteLogs* const remote = partition_.recopier().remote_logs();
      remote != nullptr && log_->gaps().lack_first_producers())
    co_return co_await restore_first_producers(*remote);
  const Offset from = std::max(gap_.begin, log_->log_start_offset());
  const std::vector<NodeId> replicas = others_.of(partition_);
  Piece earliest{{}, gap_.end, gap_.end};
  if (gap_.end <= from) co_return co_await store(std::move(earliest));
  std::optional<Offset> deleted_end;
  const std::vector<NodeId> isr = partition_.state().registration().isr;
  bool has_asked_leader = false;
  for (const NodeId replica : replicas) {
    const auto start = co_await others_.offset_at(partition_, replica, kEarliestTimestamp);
    std::optional<Offset> end;
    if (start) end = co_await others_.offset_at(partition_, replica, kLatestTimestamp);
    if (!end) {
      awaited_.push_back(replica);
      continue;
    }
    has_asked_leader |= replica == partition_.state().leader();
    const bool is_in_sync = contains(isr, replica);
    if (is_in_sync) deleted_end = std::min(deleted_end.value_or(*start), *start);
    if (std::min(*end, gap_.end) <= std::max(from, *start)) continue;
    Piece piece = co_await best_piece_of(replica, std::max(from, *start), *end);
    if (piece.is_cut_short) awaited_.push_back(replica);
    if (piece.batches.empty() && piece.end < gap_.end) continue;
    if (piece.begin <= from && piece.origin_min != BatchOrigin::possible) co_return co_await store(std::move(piece));
    if (piece.begin < earliest.begin || (piece.begin == earliest.begin && earliest.last_epoch < piece.last_epoch))
      earliest = std::move(piece);
  }
  // The leader cannot send the records either.  It may need this replica to advance its high watermark.
  if (has_asked_leader) partition_.recopier().allow_fetching();
  if (from < deleted_end && from < earliest.begin && without(isr, awaited_) == isr)
    co_return co_await raise_log_start(std::min(*deleted_end, earliest.begin));
  if (!awaited_.empty()) co_return false;
  if (earliest.begin <= from) co_return co_await store(std::move(earliest));
  log_warn("No replica has records in a gap of a log: readers skip it", field("partition", partition_.id().to_string()),
           field("from", from.value), field("to", earliest.begin.value));
  if (from == log_->log_start_offset()) co_return co_await raise_log_start(earliest.begin);
  if (earliest.batches.empty() && gap_.end == log_->log_end_offset())
    earliest = {empty_last_batch(*log_, from), gap_.end, gap_.end};
  co_return co_await store(std::move(earliest));
}

Task<GapRepair::Piece> GapRepair::best_piece_of(NodeId replica, Offset from, Offset end) {
  Piece piece = co_await fetch_piece(replica, from, BatchOrigin::certain);
  if (!piece.is_cut_short) co_return piece;
  bool has_same_history = false;
  if (gap_.end < end) has_same_history = co_await agrees_after_gap(replica);
  const BatchOrigin origin_min = has_same_history ? BatchOrigin::foreign : BatchOrigin::possible;
  co_return co_await fetch_piece(replica, from, origin_min);
}

Task<GapRepair::Piece> GapRepair::fetch_piece(NodeId replica, Offset from, BatchOrigin origin_min) {
  Piece piece{.begin = from, .end = from, .origin_min = origin_min};
  for (bool has_more = true; has_more && piece.end < gap_.end && piece.batches.size() < kSegmentBytes;) {
    const auto fetched = co_await others_.fetch(partition_, replica, piece.end);
    if (piece.end < fetched.start) {
      if (!piece.batches.empty()) break;
      piece.begin = piece.end = fetched.start;
    }
    has_more = add_batches(fetched, piece);
  }
  co_return piece;
}

Task<bool> GapRepair::agrees_after_gap(NodeId replica) {
  const auto fetched = co_await others_.fetch(partition_, replica, gap_.end);
  const auto batch = wire::BatchView::parse(fetched.batches);
  co_return batch && batch->last_offset() < log_->log_end_offset() &&
      batch->leader_epoch() == log_->leader_epochs().epoch_for_offset(batch->last_offset());
}

// Returns whether the piece may continue after these batches.
bool GapRepair::add_batches(const OtherReplicas::Fetched& fetched, Piece& piece) const {
  const std::size_t size_before = piece.batches.size();
  const bool is_compacted = log_->config().cleanup_compact || piece.end < log_->gaps().skips_end();
  const bool is_in_sync = contains(partition_.state().registration().isr, others_.self());
  const OriginEvidence evidence{log_->leader_epochs(), gap_.end, fetched.high_watermark, is_in_sync};
  ByteView rest = fetched.batches;
  for (auto batch = wire::BatchView::parse(rest); batch; batch = wire::BatchView::parse(rest)) {
    if (is_compacted && gap_.end <= batch->base_offset()) piece.end = gap_.end;
    if (batch->last_offset() < piece.end || gap_.end <= batch->base_offset()) return false;
    const bool is_rejected = evidence.origin_of(batch->last_offset(), batch->leader_epoch()) < piece.origin_min;
    if (is_rejected && is_in_sync && piece.origin_min == BatchOrigin::possible)
      return false;  // That replica has diverged.
    if (is_rejected || !log_->gaps().lies_in(gap_, *batch)) break;
    if (piece.batches.empty() && !is_compacted) piece.begin = piece.end = batch->base_offset();
    if (batch->base_offset() != piece.end && !is_compacted) return false;
    if (!piece.batches.empty() && batch->last_offset() - piece.begin > std::numeric_limits<std::int32_t>::max())
      return false;
    piece.batches.insert(piece.batches.end(), batch->bytes().begin(), batch->bytes().end());
    piece.end = batch->end_offset();
    piece.last_epoch = batch->leader_epoch();
    rest = rest.subspan(batch->size_bytes());
  }
  piece.is_cut_short = piece.batches.empty() && piece.end < gap_.end;
  return piece.batches.size() > size_before;
}

Task<Result<bool>> GapRepair::restore_first_producers(RemoteLogs& remote) {
  const Offset start = log_->tiering().local_start_offset();
  auto snapshot = co_await remote.first_producers(partition_);
  if (!snapshot) co_return snapshot.error();
  const auto restored = co_await log_->gaps().restore_first_producers(start, std::move(*snapshot));
  if (!restored) co_return partition_.failures().failed(*log_, restored.error());
  partition_.wake_idle_readers();
  log_warn("Restored a producer snapshot from the remote store", field("partition", partition_.id().to_string()),
           field("offset", start.value));
  co_return true;
}

Task<Result<bool>> GapRepair::store(Piece piece) {
  const std::size_t bytes = piece.batches.size();
  auto storing = bytes == 0 ? log_->gaps().dismiss(gap_) : log_->gaps().fill(gap_, std::move(piece.batches), piece.end);
  const auto stored = co_await storing;
  if (!stored) co_return partition_.failures().failed(*log_, stored.error());
  partition_.wake_idle_readers();
  if (bytes == 0 || gap_.end <= piece.begin) co_return true;
  log_warn("Restored missing records from another replica", field("partition", partition_.id().to_string()),
           field("from", piece.begin.value), field("to", piece.end.value), field("gap_end", gap_.end.value));
  co_return true;
}

// A crash can leave the high watermark below the gap.  The records before the log start of a replica are committed.
Task<Result<bool>> GapRepair::raise_log_start(Offset offset) {
  log_->set_high_watermark(std::max(log_->high_watermark(), offset));
  const auto raised = co_await partition_.upkeep().raise_log_start(offset);
  if (!raised) co_return raised.error();
  co_return true;
}

}  // namespace muir::server
