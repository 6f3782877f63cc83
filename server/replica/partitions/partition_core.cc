#include "server/replica/partitions/partition_core.h"

#include <utility>

#include "server/replica/partitions/partition.h"

namespace muir::server {

PartitionCore::PartitionCore(Partition& owner, TurnEnd& owner_turn_end, TopicIdPartition partition_id,
                             PartitionHost partition_host, std::unique_ptr<storage::Log> opened_log,
                             std::int32_t min_isr)
    : partition(owner),
      turn_end(owner_turn_end),
      id(std::move(partition_id)),
      host(std::move(partition_host)),
      log(std::move(opened_log)),
      state(host.replication, host.brokers),
      min_insync_replicas(min_isr) {}

void PartitionCore::moved(Move move) {
  ++moves;
  host.shard.at_turn_end(turn_end);
  next_move_watches.tell_once(move);
}

void PartitionCore::carry_out(const storage::ReplicationEffects& effects, Move move) {
  if (effects.high_watermark) log->set_high_watermark(*effects.high_watermark);
  if (effects.proposal) host.propose_isr(partition.shared_from_this(), *effects.proposal);
  moved(move);
}

Task<void> PartitionCore::lower_stored_high_watermark(Offset offset) {
  discards_from = offset;
  partition.log_moved();
  if (host.truncated) co_await host.truncated();
}

Result<void> PartitionCore::check(std::optional<Epoch> current_leader_epoch, bool leader_only) const {
  if (stopped) return *stopped;
  switch (state.check_epoch(current_leader_epoch)) {
    case storage::EpochCheck::fenced:
      return ReplicaErrc::fenced_leader_epoch;
    case storage::EpochCheck::unknown:
      return ReplicaErrc::unknown_leader_epoch;
    case storage::EpochCheck::current:
      break;
  }
  if ((leader_only && !state.is_leader()) || awaits_epoch) return ReplicaErrc::not_leader_or_follower;
  return ok();
}

}  // namespace muir::server
