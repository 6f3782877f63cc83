#include "server/replica/cleaning/offset_checkpoints.h"

#include "server/replica/partitions/future_replica.h"
#include "server/runtime/yield_to_loop.h"

namespace muir::server {
namespace {

struct PartitionOffsets {
  PartitionKey key;
  std::string dir;
  storage::PartitionName name;
  LogOffsets offsets;
};

PartitionOffsets offsets_of(const TopicIdPartition& id, const storage::Log& log, Offset high_watermark) {
  return {id.key,
          LogManager::dir_of(log.directory()),
          {id.topic.name, id.key.partition},
          {log.recovery_point(), log.log_start_offset(), high_watermark}};
}

// A future replica lies in another directory, under the same name in its checkpoints.
Task<std::vector<PartitionOffsets>> offsets_at_home(DuePartitions& due) {
  std::vector<PartitionOffsets> all;
  TurnBudget budget;
  for (const auto& partition : due.take(Shard::current()->clock().wall_ms())) {
    if (budget.is_spent(1)) co_await budget.next();
    all.push_back(offsets_of(partition->id(), partition->log(), partition->high_watermark_to_store()));
    if (const auto& future = partition->mover().future())
      all.push_back(offsets_of(partition->id(), future->log(), future->log().high_watermark()));
  }
  co_return all;
}

}  // namespace

OffsetCheckpoints::OffsetCheckpoints(HostedReplicas& replicas, LogManager& logs) : replicas_(replicas), logs_(logs) {
  for (std::size_t shard = 0; shard < replicas_.shards().size(); ++shard) due_.emplace_back(replicas_.on(shard));
}

Task<void> OffsetCheckpoints::collect() {
  for (std::size_t shard = 0; shard < due_.size(); ++shard) {
    const auto read_there = [this, shard] { return offsets_at_home(due_[shard]); };
    const auto all = co_await call(*replicas_.shards()[shard], read_there);
    visits_ += all.size();
    TurnBudget budget;
    for (const PartitionOffsets& log : all) {
      if (budget.is_spent(1)) co_await budget.next();
      if (!logs_.note_offsets(log.dir, log.name, log.offsets)) due_[shard].remind(log.key);
    }
  }
}

// All directories get the file, so that one that has failed is noticed although its partitions are idle.  After a
// failure the offsets still count as changed.
Task<void> OffsetCheckpoints::write_if_changed(OffsetFile file) {
  if (logs_.has_unwritten_offsets(file)) static_cast<void>(co_await logs_.write_offsets(file));
}

Task<void> OffsetCheckpoints::write_high_watermarks() {
  const auto turn = co_await logs_.checkpoint_order().turn();
  co_await collect();
  co_await write_if_changed(OffsetFile::high_watermarks);
}

// After a truncation, a high watermark that is still too high would report lost records at the next start.
Task<void> OffsetCheckpoints::write_log_offsets() {
  const auto turn = co_await logs_.checkpoint_order().turn();
  co_await collect();
  co_await write_if_changed(OffsetFile::recovery_points);
  co_await write_if_changed(OffsetFile::log_start_offsets);
  co_await write_if_changed(OffsetFile::high_watermarks);
}

Task<void> OffsetCheckpoints::write_all() {
  const auto turn = co_await logs_.checkpoint_order().turn();
  for (std::size_t shard = 0; shard < due_.size(); ++shard) due_[shard] = DuePartitions(replicas_.on(shard));
  co_await collect();
  for (const OffsetFile file : kOffsetFiles) static_cast<void>(co_await logs_.write_offsets(file));
}

}  // namespace muir::server
