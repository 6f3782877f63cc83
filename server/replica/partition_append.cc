// Produce at its partition: append, and wait until it is committed.

#include "server/replica/partition.h"
#include "server/replica/same_payer.h"
#include "wire/record/errc.h"

namespace muir::server {
namespace {

// For these, Kafka's answer does not tell the log start offset.
bool hides_log_start(const Error& error) {
  return error == ReplicaErrc::not_leader_or_follower || error == ReplicaErrc::unknown_topic_or_partition ||
         error == ReplicaErrc::kafka_storage_error || error == storage::Errc::record_too_large ||
         error == storage::Errc::batch_list_too_large || error == storage::Errc::corrupt_batch;
}

}  // namespace

Task<Partition::Append> Partition::append(MutableByteView records, bool all_in_sync, storage::AppendOrigin origin,
                                          storage::TransactionChecks checks) {
  const auto self = shared_from_this();
  const SamePayer payer;
  const auto turn = co_await changes_.turn();
  payer.enter();

  Append answer;
  if (const auto checked = check(std::nullopt, true); !checked) {
    answer.error = checked.error();
  } else if (checks.guard && !has_led_since(checks.verified_in)) {
    answer.error = ReplicaErrc::not_leader_or_follower;  // Another leader may have ended the transaction.
  } else if (all_in_sync && state_.is_under_min_isr()) {
    answer.error = ReplicaErrc::not_enough_replicas;
  } else {
    const auto appended =
        co_await log_->append_as_leader(records, state_.leader_epoch(), origin, &answer.rejection, checks);
    if (appended) {
      answer.info = *appended;
      answer.leader_epoch = state_.leader_epoch();
      count_appended();
      answer.awaits_flush = state_.log_end_offset() < answer.end_offset();
    } else {
      answer.error = failed(appended.error());
    }
  }
  if (answer.error)
    answer.info.log_start_offset = hides_log_start(answer.error) ? kNoOffset : state_.log_start_offset();
  co_return answer;
}

Result<storage::TransactionChecks> Partition::begin_verification(const storage::UnverifiedBatch& batch) {
  if (const auto checked = check(std::nullopt, true); !checked) return checked.error();
  const auto guard = log_->begin_verification(batch);
  if (!guard) return guard.error();
  return storage::TransactionChecks{.guard = *guard, .verified_in = state_.leader_epoch()};
}

Task<Result<void>> Partition::await_committed(Offset end, Epoch appended_in, Instant deadline) {
  const auto self = shared_from_this();
  for (;;) {
    if (stopped_) co_return *stopped_;
    if (!has_led_since(appended_in)) co_return ReplicaErrc::not_leader_or_follower;
    switch (state_.commitment(end)) {
      case storage::Commitment::committed:
        co_return ok();
      case storage::Commitment::committed_below_min_isr:
        co_return ReplicaErrc::not_enough_replicas_after_append;
      case storage::Commitment::not_leader:
        co_return ReplicaErrc::not_leader_or_follower;
      case storage::Commitment::waiting:
        if (log_->is_offline()) co_return ReplicaErrc::kafka_storage_error;
        break;
    }
    const bool woken = co_await commit_waits_.wait(host_.shard.timers(), end, deadline);
    if (!woken && state_.commitment(end) == storage::Commitment::waiting && !stopped_)
      co_return ReplicaErrc::request_timed_out;
  }
}

}  // namespace muir::server
