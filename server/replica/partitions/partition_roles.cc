#include "server/replica/partitions/partition_roles.h"

#include "server/replica/partitions/partition.h"
#include "server/runtime/log.h"
#include "server/runtime/metrics/shard_metrics.h"

namespace muir::server {
namespace {

void count_isr_change(std::size_t size_before, const storage::Isr& isr) {
  if (isr.committed().size() > size_before) count_event(Event::isr_expands);
  if (isr.committed().size() < size_before) count_event(Event::isr_shrinks);
}

}  // namespace

Task<Result<void>> PartitionRoles::become_leader(storage::PartitionRegistration registration) {
  const auto self = core_.partition.shared_from_this();
  const auto turn = co_await core_.changes.turn();
  if (core_.stopped) co_return *core_.stopped;
  const auto settled = co_await flusher_.settle_appended();
  if (!settled) co_return settled.error();
  const bool ends_truncation = core_.awaits_epoch && core_.state.leader_epoch() < registration.leader_epoch;
  if (!core_.state.is_leader() || ends_truncation) core_.became_leader_in = registration.leader_epoch;
  if (ends_truncation) core_.awaits_epoch = false;
  if (core_.has_lost_known_offsets()) {
    log_error("Leading a partition without records that were committed", field("partition", core_.id.to_string()),
              field("from", core_.log->log_end_offset().value), field("to", core_.lost_end.value));
  }
  if (std::exchange(core_.lost_end, Offset{0}) != Offset{0}) core_.moved();  // For the checkpoint.
  const bool has_proposed = core_.state.isr().in_flight() && core_.state.leader_epoch() == registration.leader_epoch;
  const std::size_t in_sync = core_.state.isr().committed().size();
  const auto effects =
      core_.state.become_leader(registration, core_.min_insync_replicas, core_.host.shard.clock().now());
  if (has_proposed) count_isr_change(in_sync, core_.state.isr());  // The metadata came before the response.
  if (effects.epoch_start) {
    const auto written = co_await core_.log->appender().assign_epoch_start_offset(effects.epoch_start->epoch,
                                                                                  effects.epoch_start->start);
    if (!written) co_return failures_.failed(written.error());
  }
  core_.carry_out(effects);
  core_.commit_waits.wake_all();  // They ask again.
  co_return ok();
}

Task<Result<void>> PartitionRoles::become_follower(storage::PartitionRegistration registration) {
  const auto self = core_.partition.shared_from_this();
  const auto turn = co_await core_.changes.turn();
  if (core_.stopped) co_return *core_.stopped;
  const auto settled = co_await flusher_.settle_appended();
  if (!settled) co_return settled.error();
  core_.awaits_epoch = false;
  core_.carry_out(core_.state.become_follower(registration));
  if (!core_.state.is_leader()) core_.acknowledged_end = Offset{0};
  core_.commit_waits.wake_all();
  core_.low_watermark_waits.wake_all();
  co_return ok();
}

void PartitionRoles::isr_decided(std::uint64_t proposal_id, const storage::IsrDecision& decision) {
  const std::size_t in_sync = core_.state.isr().committed().size();
  const auto effects = core_.state.isr_decided(proposal_id, decision, core_.host.shard.clock().now());
  count_isr_change(in_sync, core_.state.isr());
  core_.carry_out(effects);
}

void PartitionRoles::isr_refused(std::uint64_t proposal_id, storage::IsrRefusal refusal) {
  count_event(Event::failed_isr_updates);
  core_.carry_out(core_.state.isr_refused(proposal_id, refusal));
}

// Mostly there is nothing: then nobody is to be told that the partition moved.
void PartitionRoles::check_isr() {
  if (core_.stopped) return;
  const auto effects = core_.state.check_isr(core_.host.shard.clock().now());
  if (effects.high_watermark || effects.proposal || effects.low_watermark_moved) core_.carry_out(effects);
}

}  // namespace muir::server
