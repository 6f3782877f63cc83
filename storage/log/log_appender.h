#pragma once

#include <memory>
#include <span>

#include "storage/log/batches/append_info.h"
#include "storage/log/batches/record_rejection.h"
#include "storage/log/files/log_config.h"
#include "storage/log/log_flusher.h"
#include "storage/log/producers/leader_append.h"
#include "storage/log/producers/transaction_guards.h"
#include "storage/log/state/log_state.h"

namespace muir::storage {

struct AppendBatches;  // gathered_appends.h
struct AppendTarget;   // record_validator.h
class GatheredAppends;

// Appends batches to a log, checks their producers, and rolls its segments.  Appends keep the order of the calls.
// Owner: the Log.
class LogAppender {
 public:
  LogAppender(LogState& state, LogFlusher& flusher) : state_(state), flusher_(flusher) {}
  LogAppender(const LogAppender&) = delete;

  // Called when a partition gets a leader before anything of the epoch is appended (Kafka's assignEpochStartOffset).
  Task<Result<void>> assign_epoch_start_offset(Epoch epoch, Offset start_offset);

  // Validates a producer's batches, assigns offsets and the leader epoch in place (or rewrites the batches where
  // compression.type or LogAppendTime ask for it), checks sequences, rolls when due, and writes all batches by one
  // gathered write.  All of `records` or nothing.  `records` stays alive and untouched until the task has ended.
  // Not durable yet: if LogFlusher::flush_is_due(), the caller flushes before it counts on them, so no append has to
  // wait for the disk.  When the records themselves are refused, `*rejection` says why.  The Raft leader's batches have
  // their offsets and epoch already and are taken as they are.
  Task<Result<AppendInfo>> append_as_leader(MutableByteView records, Epoch leader_epoch,
                                            AppendOrigin origin = AppendOrigin::client,
                                            RecordRejection* rejection = nullptr, TransactionChecks checks = {});

  // Does the same for several batches of clients or coordinators, in their order, and sets the result of each.  One
  // system call writes them, up to the limits of GatheredAppends and the end of a segment.  Results and files are those
  // of single appends.  If the disk fails, exactly the appends whose bytes are not in the log fail.
  Task<void> append_together(std::span<LeaderAppend* const> appends, Epoch leader_epoch);

  // Appends a leader's batches as they are: offsets, epochs and timestamps are theirs.  Batches of a later epoch than
  // `leader_epoch` are left out, with all that follow.  Fails with unexpected_append_offset and offsets_out_of_order.
  // With flush.messages reached, ends only when the batches are durable.
  Task<Result<AppendInfo>> append_as_follower(ByteView records, Epoch leader_epoch);

  // As TransactionGuards::begin().
  Result<VerificationGuard> begin_verification(const UnverifiedBatch& batch) {
    return guards_.begin(batch, state_.producers, state_.clock.wall_ms());
  }
  // Takes the producers and verifications of a log with the same batches, which this one replaces.  Its files have only
  // the last batch of each producer, and a retry may be of any of the last five.
  void adopt_producers(const LogAppender& replaced) {
    state_.producers = replaced.state_.producers;
    guards_ = replaced.guards_;
  }
  // Removes the producers and verifications that were idle for producer.id.expiration.ms.
  void forget_expired_producers();
  // Removes them earlier, to make room.  An open transaction keeps its producer.
  void forget_idle_producers(std::int64_t producer_idle_ms, std::int64_t verification_idle_ms);
  // Returns how many of both are in memory.
  std::size_t producer_count() const { return state_.producers.producers().size() + guards_.size(); }

  // Prepares an encrypted log, so that the cleaner or a repair can write its batches.  Fails as an append.
  Task<Result<void>> prepare_encryption();

  // Starts a new segment and returns its base offset.
  Task<Result<Offset>> roll();
  // Starts a new segment at `base_offset`.  The caller holds the turn of LogState::changes.
  Task<Result<void>> roll_to(Offset base_offset);

 private:
  Task<Result<void>> validate_at(Offset next_offset, Epoch leader_epoch, LeaderAppend& append, AppendBatches& batches);
  // On any thread.
  static Result<void> validate(MutableByteView records, const LogConfig& config, const AppendTarget& target,
                               AppendBatches& batches, RecordRejection& rejection);
  Task<Result<void>> validate_aside(MutableByteView records, const AppendTarget& target, AppendBatches& batches,
                                    RecordRejection& rejection);
  Result<void> take_given(ByteView records, Epoch leader_epoch, AppendBatches& batches);
  Task<Result<AppendInfo>> append_given(ByteView records, Epoch leader_epoch, AppendOrigin origin);
  bool may_join(const GatheredAppends& gathered, const AppendBatches& next) const;
  std::size_t stored_bytes(std::size_t bytes, std::size_t batch_count) const;
  Task<Result<void>> gather(AppendBatches& batches, GatheredAppends& gathered);
  Result<void> check_producers(AppendBatches& batches, const GatheredAppends& gathered, AppendInfo& info) const;
  Task<Result<void>> write(GatheredAppends& gathered);
  Task<Result<void>> write_at_once(std::span<const AppendBatches> appends);
  Task<Result<void>> write_batches(std::span<const ByteView> parts, std::span<const BatchHeader> headers);
  Task<Result<void>> write_encrypted(std::span<const AppendBatches> appends, std::span<BatchHeader> headers);
  Task<Result<void>> prepare_roll(std::shared_ptr<Segment> old, std::shared_ptr<Segment> created);

  LogState& state_;
  LogFlusher& flusher_;
  TransactionGuards guards_;
  // A compressed batch above this size is probably too large for the shard, and would be decompressed twice.
  std::size_t compressed_here_bytes_max_ = SIZE_MAX;
};

}  // namespace muir::storage
