#include "server/replica/partitions/partition_appender.h"

#include <algorithm>
#include <utility>

#include <boost/container/small_vector.hpp>

#include "server/errors/replica_errc.h"
#include "server/replica/directories/storage_wait.h"
#include "server/replica/partitions/append_metrics.h"
#include "server/replica/partitions/partition.h"
#include "server/replica/partitions/same_payer.h"
#include "server/replica/partitions/stored_batch.h"
#include "server/runtime/end_of_turn.h"
#include "server/runtime/metrics/shard_metrics.h"
#include "storage/log/files/errc.h"

namespace muir::server {
namespace {

constexpr std::size_t kTypicalAppends = 16;  // In one loop turn; more need memory from the heap.

// Keeps the response in proportion to the request: a compressed batch of some hundred bytes can have thousands of
// invalid records.  A batch without compression keeps all its errors.
void limit_record_errors(storage::RecordRejection& rejection, std::size_t batch_bytes) {
  constexpr std::size_t kRecordBytesMin = 7;
  auto& errors = rejection.record_errors;
  const std::size_t count_max = batch_bytes / kRecordBytesMin;
  if (errors.size() <= count_max) return;
  errors.erase(errors.begin() + static_cast<std::ptrdiff_t>(count_max), errors.end());
  errors.shrink_to_fit();
}

// A producer that got its id here before a link was created can have the id of a producer of the source.  It gets the
// error that any other wrong sequence number would cause.
Task<void> reject_false_duplicate(PartitionCore& core, storage::LeaderAppend& append) {
  const auto sent = wire::BatchView::parse(append.records);
  if (!sent || !core.host.producer_id_floor || sent->producer_id().value >= core.host.producer_id_floor()) co_return;
  const bool is_retry = co_await is_same_as_stored(core.log, *sent, *append.info);
  if (!is_retry) append.info = storage::Errc::out_of_order_sequence;
}

}  // namespace

Task<AppendResult> PartitionAppender::append(MutableByteView records, bool all_in_sync, storage::AppendOrigin origin,
                                             storage::TransactionChecks checks, Offset required_end) {
  const auto self = core_.partition.shared_from_this();
  const SamePayer payer;
  StorageWait waiting(core_.host.shard.clock().now());
  const auto turn = co_await core_.changes.turn();
  payer.enter();
  if (required_end != kNoOffset && required_end != core_.log->log_end_offset())
    co_return AppendResult{.error = ReplicaErrc::offset_out_of_range};
  QueuedAppend queued{{records, origin, checks}, all_in_sync};
  QueuedAppend* const only = &queued;
  co_await append_in_turn({&only, 1});
  co_return std::move(queued.result);
}

void PartitionAppender::submit(QueuedAppend& queued) {
  queued.payer = CpuAccount::current();
  queued_.push_back(&queued);
  if (queued_.size() == 1) core_.host.shard.tasks().spawn("append", append_queued());
}

// Clients with request quotas each pay for their own appends, so only those of one payer are written together.
Task<void> PartitionAppender::append_queued() {
  const auto self = core_.partition.shared_from_this();
  EndOfTurn end_of_turn;
  co_await end_of_turn;
  StorageWait waiting(core_.host.shard.clock().now());
  const auto turn = co_await core_.changes.turn();
  const boost::container::small_vector<QueuedAppend*, kTypicalAppends> appends(queued_.begin(), queued_.end());
  queued_.clear();
  for (std::span<QueuedAppend* const> rest(appends.data(), appends.size()); !rest.empty();) {
    const CpuAccountPtr& payer = rest.front()->payer;
    const auto other = std::ranges::find_if(rest, [&](const QueuedAppend* one) { return one->payer != payer; });
    CpuAccount::enter(payer);
    co_await append_in_turn({rest.begin(), other});
    rest = {other, rest.end()};
  }
  for (QueuedAppend* queued : appends) queued->end();
}

Task<void> PartitionAppender::append_in_turn(std::span<QueuedAppend* const> appends) {
  boost::container::small_vector<storage::LeaderAppend*, kTypicalAppends> admitted;
  for (QueuedAppend* queued : appends) {
    queued->result.error = admit(*queued).error();
    if (!queued->result.error) admitted.push_back(&queued->append);
  }
  if (!admitted.empty())
    co_await core_.log->appender().append_together({admitted.data(), admitted.size()}, core_.state.leader_epoch());
  if (std::ranges::any_of(admitted, [](const storage::LeaderAppend* one) { return one->info.has_value(); }))
    flusher_.count_appended();
  for (QueuedAppend* queued : appends) {
    if (queued->append.info && queued->append.info->is_duplicate)
      co_await reject_false_duplicate(core_, queued->append);
    if (!queued->append.info) queued->result.error = failures_.failed(queued->append.info.error());
    set_result(*queued);
    count_append(core_.id.key.topic_id, *queued);
  }
}

Result<void> PartitionAppender::admit(const QueuedAppend& queued) const {
  const storage::TransactionChecks& checks = queued.append.checks;
  if (const auto checked = core_.check(std::nullopt, true); !checked) return checked;
  if (!core_.state.accepts_writes()) return ReplicaErrc::not_leader_or_follower;
  if (core_.log->config().is_closed && queued.append.origin == storage::AppendOrigin::client)
    return ReplicaErrc::policy_violation;
  if (core_.log->gaps().hide_producers()) return ReplicaErrc::kafka_storage_error;
  // Another leader may have ended the transaction.
  if (checks.guard && !core_.has_led_since(checks.verified_in)) return ReplicaErrc::not_leader_or_follower;
  if (!queued.all_in_sync && core_.hands_over_in == core_.state.leader_epoch())
    return ReplicaErrc::not_leader_or_follower;
  if (queued.all_in_sync && core_.state.is_under_min_isr()) return ReplicaErrc::not_enough_replicas;
  return ok();
}

void PartitionAppender::set_result(QueuedAppend& queued) const {
  AppendResult& result = queued.result;
  if (result.error) {
    result.rejection = std::move(queued.append.rejection);
    if (result.error == ReplicaErrc::policy_violation && core_.log->config().is_closed)
      result.rejection.client_message = "A link has moved this topic to another cluster. Write to that one.";
    limit_record_errors(result.rejection, queued.append.records.size());
    result.info.log_start_offset = is_expected_append_error(result.error) ? kNoOffset : core_.state.log_start_offset();
    return;
  }
  result.info = *queued.append.info;
  result.leader_epoch = core_.state.leader_epoch();
  if (!queued.all_in_sync) core_.acknowledged_end = std::max(core_.acknowledged_end, result.end_offset());
  result.awaits_flush = core_.state.log_end_offset() < result.end_offset();
}

Result<storage::TransactionChecks> PartitionAppender::begin_verification(const storage::UnverifiedBatch& batch) {
  if (const auto checked = core_.check(std::nullopt, true); !checked) return checked.error();
  if (!core_.state.accepts_writes()) return ReplicaErrc::not_leader_or_follower;
  const auto guard = core_.log->appender().begin_verification(batch);
  if (!guard) return guard.error();
  core_.partition.log_moved();  // The guard has to expire, also if nothing is appended.
  return storage::TransactionChecks{.guard = *guard, .verified_in = core_.state.leader_epoch()};
}

Task<Result<bool>> PartitionAppender::begin_hand_over() {
  const auto self = core_.partition.shared_from_this();
  const auto turn = co_await core_.changes.turn();
  if (const auto checked = core_.check(std::nullopt, true); !checked) co_return checked.error();
  if (core_.state.high_watermark() < core_.acknowledged_end) co_return false;
  core_.hands_over_in = core_.state.leader_epoch();
  co_return true;
}

Task<Result<void>> PartitionAppender::await_committed(Offset end, Epoch appended_in, Instant deadline) {
  const auto self = core_.partition.shared_from_this();
  for (;;) {
    if (core_.stopped) co_return *core_.stopped;
    if (!core_.has_led_since(appended_in)) co_return ReplicaErrc::not_leader_or_follower;
    switch (core_.state.commitment(end)) {
      case storage::Commitment::committed:
        co_return ok();
      case storage::Commitment::committed_below_min_isr:
        co_return ReplicaErrc::not_enough_replicas_after_append;
      case storage::Commitment::not_leader:
        co_return ReplicaErrc::not_leader_or_follower;
      case storage::Commitment::waiting:
        if (core_.log->is_offline()) co_return ReplicaErrc::kafka_storage_error;
        break;
    }
    const RaisedLevel waiting(Level::waiting_produces);
    const bool woken = co_await core_.commit_waits.wait(core_.host.shard.timers(), end, deadline);
    if (!woken && core_.state.commitment(end) == storage::Commitment::waiting && !core_.stopped) {
      count_event(Event::expired_produces);
      co_return ReplicaErrc::request_timed_out;
    }
  }
}

}  // namespace muir::server
