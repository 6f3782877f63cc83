#include "server/replica/partitions/partition_copier.h"

#include "server/errors/replica_errc.h"
#include "server/replica/directories/storage_wait.h"
#include "server/replica/partitions/partition.h"

namespace muir::server {

bool PartitionCopier::leads_in(Epoch leader_epoch) const {
  return core_.state.is_copy() && core_.check(leader_epoch, true).has_value();
}

bool PartitionCopier::is_settled() const {
  const storage::PartitionState& state = core_.state;
  return core_.check(std::nullopt, true).has_value() && state.log_end_offset() == core_.log->log_end_offset() &&
         !state.has_lagging_follower() && !state.isr().in_flight();
}

Task<Result<void>> PartitionCopier::append(ByteView records, Epoch leader_epoch) {
  const auto self = core_.partition.shared_from_this();
  StorageWait waiting(core_.host.shard.clock().now());
  const auto turn = co_await core_.changes.turn();
  if (!leads_in(leader_epoch)) co_return ReplicaErrc::not_leader_or_follower;
  const auto appended = co_await core_.log->appender().append_as_follower(records, leader_epoch);
  if (!appended) co_return failures_.failed(appended.error());
  core_.carry_out(core_.state.appended(core_.log->log_end_offset(), core_.host.shard.clock().now()));
  co_return ok();
}

Task<Result<void>> PartitionCopier::truncate_to(Offset offset, Epoch leader_epoch) {
  const auto self = core_.partition.shared_from_this();
  StorageWait waiting(core_.host.shard.clock().now());
  const auto turn = co_await core_.changes.turn();
  if (!leads_in(leader_epoch)) co_return ReplicaErrc::not_leader_or_follower;
  core_.awaits_epoch = true;
  const auto truncated = co_await core_.discard_from(offset, core_.log->truncator().truncate_to(offset));
  if (!truncated && storage::is_damage(truncated.error())) core_.partition.recopier().copy_again_from(offset);
  if (!truncated) co_return failures_.failed(truncated.error());
  co_await note_removal();
  co_return ok();
}

Task<Result<void>> PartitionCopier::restart_at(Offset offset, Epoch leader_epoch) {
  const auto self = core_.partition.shared_from_this();
  StorageWait waiting(core_.host.shard.clock().now());
  const auto turn = co_await core_.changes.turn();
  if (!leads_in(leader_epoch)) co_return ReplicaErrc::not_leader_or_follower;
  if (offset <= core_.log->log_end_offset()) co_return ReplicaErrc::offset_out_of_range;
  const auto emptied = co_await core_.discard_from(core_.log->log_start_offset(),
                                                   core_.log->truncator().truncate_fully_and_start_at(offset));
  if (!emptied) co_return failures_.failed(emptied.error());
  co_await note_removal();
  co_return ok();
}

// The recovery point is written before anything is appended, as on a follower.
Task<void> PartitionCopier::note_removal() {
  core_.state.log_opened(core_.log->log_start_offset(), core_.log->log_end_offset(), core_.log->high_watermark());
  core_.moved();
  core_.partition.log_moved();
  if (core_.host.truncated) co_await core_.host.truncated();
}

Task<void> PartitionCopier::await_changes() {
  const auto self = core_.partition.shared_from_this();
  const auto turn = co_await core_.changes.turn();
}

}  // namespace muir::server
