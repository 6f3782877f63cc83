#include "server/replica/partitions/future_replica.h"

#include <algorithm>
#include <utility>

#include "server/errors/replica_errc.h"
#include "server/replica/partitions/hidden_divergence.h"
#include "server/runtime/log.h"

namespace muir::server {

Task<Result<FutureReplica::Step>> FutureReplica::copy_from(std::shared_ptr<storage::Log> current, Epoch leader_epoch,
                                                           std::uint64_t bytes_max) {
  const auto turn = co_await turn_.turn();
  if (is_cancelled_) co_return ReplicaErrc::move_cancelled;
  log_->set_config(current->config());  // Tiering may have begun or ended since the last step.
  auto aligned = co_await align(*current);
  if (aligned && !check_.is_done()) aligned = co_await check_.check_next(*log_, *current, bytes_max);
  if (!aligned && storage::is_damage(aligned.error())) aligned = co_await replace_damaged_copy(*current);
  if (!aligned) co_return aligned.error();
  Step step;
  if (!check_.is_done()) co_return step;
  if (log_->log_end_offset() < current->log_end_offset()) {
    const std::uint64_t truncations = current->tiering().truncations();
    const auto copied = co_await copy_slice(*current, leader_epoch, bytes_max);
    if (!copied) co_return copied.error();
    const bool was_overtaken = current->tiering().truncations() != truncations ||
                               log_->log_end_offset() < current->tiering().local_start_offset();
    // For example, a truncation has put the end into a gap of compaction.  The next step would copy nothing either.
    if (*copied == 0 && !was_overtaken) co_return storage::Errc::offset_out_of_range;
    step.size_bytes = *copied;
  }
  const auto followed = co_await follow_offsets(*current);
  if (!followed) co_return followed.error();
  step.is_caught_up = log_->log_end_offset() == current->log_end_offset();
  co_return step;
}

// What a follower does when its leader's log is not the continuation of its own (KIP-101, KIP-279).
Task<Result<void>> FutureReplica::align(storage::Log& current) {
  const Offset end = log_->log_end_offset();
  // A crash can take the log start of the original back to its checkpoint.
  const Offset start = current.tiering().local_start_offset();
  if (end < start || (!check_.is_done() && start < log_->tiering().local_start_offset()))
    co_return co_await restart_like(current);
  if (may_hide_divergence(*log_, current.leader_epochs().latest_epoch().value_or(kNoEpoch), current.high_watermark())) {
    const Offset committed = co_await end_of_committed_batches(*log_);
    const auto truncated = co_await truncate_to(committed);
    if (!truncated) co_return truncated;
    co_return co_await align(current);
  }
  const auto epoch = log_->leader_epochs().latest_epoch();
  if (!epoch) {
    if (end <= current.log_end_offset()) co_return ok();
    co_return co_await truncate_to(current.log_end_offset());
  }
  const auto theirs = current.leader_epochs().end_offset_for(*epoch, current.log_end_offset());
  if (theirs.epoch == *epoch && end <= theirs.end_offset) co_return ok();
  if (theirs.epoch == kNoEpoch) co_return co_await restart_like(current);
  const auto ours = log_->leader_epochs().end_offset_for(theirs.epoch, end);
  if (ours.epoch == kNoEpoch) co_return co_await restart_like(current);
  co_return co_await truncate_to(std::min(theirs.end_offset, ours.end_offset));
}

Task<Result<void>> FutureReplica::truncate_to(Offset offset) {
  const auto truncated = co_await log_->truncator().truncate_to(offset);
  if (!truncated) co_return truncated.error();
  co_return ok();
}

Task<Result<void>> FutureReplica::replace_damaged_copy(storage::Log& current) {
  log_warn("Restarting move of replica because its copy is damaged or incomplete", field("dir", log_->directory()));
  return restart_like(current);
}

// The remote part of a tiered log is not copied.
Task<Result<void>> FutureReplica::restart_like(storage::Log& current) {
  if (!current.tiering().has_remote_part()) co_return co_await restart_at(current.log_start_offset());
  const Offset start = current.tiering().local_start_offset();
  const std::uint64_t truncations = current.tiering().truncations();
  auto prefix = co_await current.tiering().prefix_before(start);
  if (current.tiering().local_start_offset() != start || current.tiering().truncations() != truncations)
    co_return co_await restart_like(current);
  if (!prefix) co_return prefix.error();
  co_return co_await log_->truncator().start_after(std::move(*prefix));
}

Task<Result<void>> FutureReplica::restart_at(Offset offset) {
  const auto restarted = co_await log_->truncator().truncate_fully_and_start_at(offset);
  co_return restarted;
}

Task<Result<std::uint64_t>> FutureReplica::copy_slice(storage::Log& current, Epoch leader_epoch,
                                                      std::uint64_t bytes_max) {
  const std::uint64_t size_max = std::min<std::uint64_t>(bytes_max, log_->config().segment_bytes);
  const auto slice = co_await current.reader().read(log_->log_end_offset(), size_max, true, current.log_end_offset());
  if (!slice) {
    // Retention was faster; the next step begins at the new start.
    if (slice.error() == storage::Errc::offset_out_of_range) co_return std::uint64_t{0};
    co_return slice.error();
  }
  if (slice->bytes.file == nullptr) co_return std::uint64_t{0};
  if (slice->base_offset < log_->log_end_offset()) {
    // The log start lies within a batch, and batches are copied whole.
    const auto restarted = co_await restart_at(slice->base_offset);
    if (!restarted) co_return restarted.error();
  }
  const auto plain = co_await current.reader().decrypt(*slice, true);
  if (!plain) co_return plain.error();
  if (plain->file == nullptr) co_return std::uint64_t{0};
  OwnedBytes records(plain->size_bytes);
  const auto read = co_await plain->file->read(plain->position, records);
  if (!read) co_return read.error();
  records.resize(*read);
  const auto appended = co_await log_->appender().append_as_follower(records, leader_epoch);
  if (!appended) co_return appended.error();
  co_return std::uint64_t{appended->size_bytes};
}

Task<Result<void>> FutureReplica::follow_offsets(const storage::Log& current) {
  log_->set_high_watermark(current.high_watermark());
  const Offset start = std::min(current.log_start_offset(), log_->high_watermark());
  if (log_->log_start_offset() < start) {
    const auto moved = co_await log_->retention().increment_log_start_offset(start);
    if (!moved) co_return moved.error();
  }
  if (!log_->flusher().has_chores()) co_return ok();
  const auto done = co_await log_->flusher().do_chores();  // Segments that are full are synced as they come.
  co_return done;
}

Task<Result<void>> FutureReplica::flush() {
  const auto turn = co_await turn_.turn();
  if (is_cancelled_) co_return ReplicaErrc::move_cancelled;
  const auto flushed = co_await log_->flusher().flush();
  co_return flushed;
}

Task<Result<void>> FutureReplica::finish(const storage::Log& current) {
  const auto turn = co_await turn_.turn();
  if (is_cancelled_) co_return ReplicaErrc::move_cancelled;
  // An epoch in which nothing has been written has no batch that could tell of it.
  const auto known = log_->leader_epochs().latest_epoch().value_or(kNoEpoch);
  const std::vector<storage::EpochEntry> entries = current.leader_epochs().entries();
  for (const auto& [epoch, start] : entries) {
    if (epoch <= known) continue;
    const auto assigned = co_await log_->appender().assign_epoch_start_offset(epoch, start);
    if (!assigned) co_return assigned.error();
  }
  is_finished_ = true;
  const auto closed = co_await log_->close();
  if (!closed && closed.error() == storage::Errc::disk_full) is_finished_ = false;  // The move is tried again.
  co_return closed;
}

Task<Result<void>> FutureReplica::close() {
  cancel();
  const auto turn = co_await turn_.turn();
  const auto closed = co_await log_->close();
  co_return closed;
}

Task<Result<std::string>> FutureReplica::discard() {
  cancel();
  const auto turn = co_await turn_.turn();
  co_return co_await log_->mark_deleted();
}

void FutureReplica::cancel() {
  is_cancelled_ = true;
  if (sleeping_ != nullptr) sleeping_->wake();
}

Task<bool> FutureReplica::sleep_until(TimerWheel& timers, Instant time) {
  if (is_cancelled_) co_return false;
  Sleep sleep(timers, time);
  sleeping_ = &sleep;
  co_await sleep;
  sleeping_ = nullptr;
  co_return !is_cancelled_;
}

}  // namespace muir::server
