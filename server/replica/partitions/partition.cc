#include "server/replica/partitions/partition.h"

#include <utility>

#include "server/replica/partitions/future_replica.h"
#include "server/runtime/log.h"

namespace muir::server {

Partition::Partition(TopicIdPartition id, PartitionHost host, std::unique_ptr<storage::Log> log,
                     std::int32_t min_insync_replicas, Offset high_watermark)
    : core_(*this, *this, std::move(id), std::move(host), std::move(log), min_insync_replicas) {
  high_watermark =
      std::max(high_watermark, core_.log->tiering().local_start_offset());  // Remote records are committed.
  if (high_watermark > core_.log->log_end_offset()) core_.lost_end = high_watermark;
  if (core_.has_lost_known_offsets()) {
    log_warn("A log lacks committed records: if no other replica leads, the election waits for all of them",
             field("partition", core_.id.to_string()), field("from", core_.log->log_end_offset().value),
             field("to", high_watermark.value));
  }
  core_.state.log_opened(core_.log->log_start_offset(), core_.log->log_end_offset(), high_watermark);
  core_.log->set_high_watermark(core_.state.high_watermark());
}

Partition::~Partition() { core_.host.shard.forget(*this); }

void Partition::set_config(const storage::LogConfig& config, std::int32_t min_insync_replicas) {
  const bool had_remote_part = core_.log->tiering().has_remote_part();
  core_.log->set_config(config);
  if (had_remote_part && !config.is_tiered) core_.carry_out(core_.state.log_start_moved(core_.log->log_start_offset()));
  if (std::exchange(core_.min_insync_replicas, min_insync_replicas) == min_insync_replicas) return;
  core_.carry_out(core_.state.min_insync_replicas_changed(min_insync_replicas, core_.host.shard.clock().now()));
}

Offset Partition::high_watermark_to_store() const {
  return std::max(core_.discards_from.value_or(core_.log->high_watermark()), core_.lost_end);
}

void Partition::log_moved() {
  if (core_.host.moved) core_.host.moved(*this);
}

void Partition::stop(ReplicaErrc why) {
  core_.stopped = why;
  if (core_.future) core_.future->cancel();
  core_.moved();
  core_.commit_waits.wake_all();
  core_.flush_waits.wake_all();
  core_.low_watermark_waits.wake_all();
}

Task<Result<void>> Partition::close() {
  const auto self = shared_from_this();
  const auto turn = co_await core_.changes.turn();
  co_return co_await core_.log->close();
}

Task<Result<std::string>> Partition::delete_log(std::string kept_as) {
  const auto self = shared_from_this();
  const auto turn = co_await core_.changes.turn();
  if (!kept_as.empty()) {
    const auto kept = co_await core_.log->keep(kept_as, core_.log->log_end_offset() >= core_.lost_end);
    if (kept) co_return std::string();
    log_warn("Cannot keep a deleted partition", field("partition", core_.id.to_string()),
             field("error", kept.error().message()));
  }
  co_return co_await core_.log->mark_deleted();
}

// Whoever waits is woken here and not amid an append, once however often something moved in this turn.
void Partition::turn_ended() {
  const auto self = shared_from_this();
  flusher_.start_if_due();
  core_.flush_waits.wake_up_to(core_.state.log_end_offset());
  core_.commit_waits.wake_up_to(core_.state.high_watermark());
  if (core_.low_watermark_waits.size() > 0 && core_.state.is_leader())
    core_.low_watermark_waits.wake_up_to(core_.state.low_watermark());
  upkeep_.start_if_due();
  log_moved();
  core_.watches.tell();
}

}  // namespace muir::server
