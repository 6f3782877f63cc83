#include "server/replica/partitions/partition_mover.h"

#include <utility>

#include "server/errors/replica_errc.h"
#include "server/replica/partitions/future_replica.h"
#include "server/replica/partitions/partition.h"

namespace muir::server {

void PartitionMover::set_future(FuturePtr future) {
  core_.future = std::move(future);
  core_.partition.log_moved();
}

Task<Result<std::shared_ptr<storage::Log>>> PartitionMover::promote_future(FuturePtr future, std::uint64_t bytes_max,
                                                                           Promote promote) {
  const auto self = core_.partition.shared_from_this();
  const auto replacement = co_await core_.log_replacement.turn();
  const auto turn = co_await core_.changes.turn();
  for (bool is_caught_up = false; !is_caught_up;) {
    if (core_.stopped || core_.future != future) co_return ReplicaErrc::move_cancelled;
    if (core_.log->is_offline()) co_return ReplicaErrc::kafka_storage_error;  // What it holds cannot be trusted.
    const auto step = co_await future->copy_from(core_.log, core_.state.leader_epoch(), bytes_max);
    if (!step) co_return step.error();
    is_caught_up = step->is_caught_up;
  }
  const auto finished = co_await future->finish(*core_.log);
  if (!finished) co_return finished.error();
  auto promoted = co_await promote(future->log().directory());
  if (!promoted) co_return promoted.error();
  std::shared_ptr<storage::Log> log = std::move(*promoted);
  // Opening a log drops an epoch without records, also if they were deleted.  A leader needs its own to accept fetches.
  if (core_.state.is_leader() && core_.state.has_own_epochs()) {
    const auto assigned =
        co_await log->appender().assign_epoch_start_offset(core_.state.leader_epoch(), log->log_end_offset());
    if (!assigned) co_return assigned.error();
  }
  log->set_high_watermark(core_.log->high_watermark());
  // DeleteRecords does not wait for its turn.
  while (log->log_start_offset() < core_.log->log_start_offset()) {
    const auto moved = co_await log->retention().increment_log_start_offset(core_.log->log_start_offset());
    if (!moved) co_return moved.error();
  }
  log->set_config(core_.log->config());
  log->appender().adopt_producers(core_.log->appender());
  core_.future.reset();
  core_.log.swap(log);
  core_.moved();
  co_return log;
}

Task<PartitionMover::FuturePtr> PartitionMover::give_up_future() {
  const auto self = core_.partition.shared_from_this();
  if (core_.future) core_.future->cancel();
  const auto turn = co_await core_.changes.turn();
  core_.partition.log_moved();
  co_return std::exchange(core_.future, nullptr);
}

}  // namespace muir::server
