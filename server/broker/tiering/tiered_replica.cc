#include "server/broker/tiering/tiered_replica.h"

#include "server/metadata/state/deletions.h"
#include "storage/log/segment/log_encryption.h"
#include "storage/tiering/remote_expiry.h"

namespace muir::server {
namespace {

// Followers roll too, so that a new leader need not upload old records again.  While closed segments wait for the
// store, the active one stays open: an outage must not create many small ones.
Task<Result<ReplicaView>> view_of(Partition& partition, std::int64_t roll_ms, std::int64_t held_ms) {
  if (!partition.log().tiering().next_upload_bytes()) co_await partition.upkeep().roll_for_upload(roll_ms, held_ms);
  if (partition.is_stopped()) co_return ReplicaErrc::not_leader_or_follower;
  co_return ReplicaView::of(partition);
}

Task<Result<void>> tell_log(Partition& partition, ReplicaView& view, TieringLevels levels, bool has_more_epochs) {
  storage::LogTiering& tiering = partition.log().tiering();
  if (&partition.log() != view.log || tiering.truncations() != view.truncations)
    co_return ReplicaErrc::not_leader_or_follower;
  if (has_more_epochs) tiering.restore_epochs(view.history.epochs);
  tiering.set_uploaded_end(view.uploaded_end);
  tiering.note_seen_in_store(tiering.local_start_offset());
  view.seen_end = tiering.seen_end();
  view.freeable_end = tiering.freeable_end();
  if (tiering.remote_bytes() != levels.remote_bytes || tiering.remote_segment_count() != levels.remote_segments) {
    tiering.set_remote_size(levels.remote_bytes, levels.remote_segments);
    partition.log_moved();
  }
  view.backlog = tiering.backlog(view.uploaded_end);
  view.next_upload_bytes = tiering.next_upload_bytes();
  const auto log = partition.shared_log();
  co_await tiering.learn_upload_wait();
  view.upload_wait_ms = tiering.upload_wait_ms();
  co_return ok();
}

}  // namespace

ReplicaView ReplicaView::of(const Partition& partition) {
  const storage::Log& log = partition.log();
  const TopicIdPartition& id = partition.id();
  const std::string& original = log.config().original_name;
  return {.partition = {original.empty() ? std::string(id.topic.name) : original, id.key.topic_id, id.key.partition},
          .history = {log.log_start_offset(), log.tiering().local_start_offset(), log.log_end_offset(),
                      log.leader_epochs().entries()},
          .config = log.config(),
          .cipher = log.encryption() == nullptr ? nullptr : log.encryption()->cipher(),
          .leader_epoch = partition.state().leader_epoch(),
          .is_leader = partition.state().is_leader(),
          .log = &log,
          .truncations = log.tiering().truncations()};
}

// The log start from before the oldest note is unknown after a restart.  All segments then stay until that note ends.
void TieredReplica::follow_removals(const TieringContext& context, const ReplicaView& view) {
  constexpr std::int64_t kClockSkewMsMax = 60'000;
  const MetadataImage& image = context.image();
  std::optional<std::int64_t> oldest_ms;
  const TopicImage* const topic = image.topics.find(partition.topic_id);
  for (const std::string& name : {partition.topic, topic == nullptr ? partition.topic : topic->name.name}) {
    for (const DeletionEntry& entry : deletions_of(image, name)) {
      const auto note = entry.is_of_records ? find_deletion(image, entry.id) : std::nullopt;
      if (note && note->source_id == partition.topic_id && !note->has_returned)
        oldest_ms = std::min(oldest_ms.value_or(note->time_ms), note->time_ms);
    }
  }
  // The partitions get a note before the image is published.
  if (!oldest_ms && !view.config.kept_id.is_zero()) oldest_ms = context.wall_ms();
  if (log_starts.empty() || (log_starts.rbegin()->second < view.history.log_start &&
                             log_starts.rbegin()->first + kClockSkewMsMax <= context.wall_ms()))
    log_starts.emplace(context.wall_ms(), view.history.log_start);
  const auto later = log_starts.upper_bound(oldest_ms.value_or(context.wall_ms()) - kClockSkewMsMax);
  const bool is_known = later != log_starts.begin();
  if (is_known) log_starts.erase(log_starts.begin(), std::prev(later));
  kept_start.reset();
  if (oldest_ms) kept_start = is_known ? log_starts.begin()->second : Offset{0};
}

Task<std::optional<ReplicaView>> TieredReplica::update(TieringContext& context, const RemoteMetadata& metadata,
                                                       bool counts_bytes) {
  const PartitionKey key = key_of(partition);
  const auto roll_and_view = [roll = context.settings.roll_time, held = context.settings.state_interval()](
                                 Partition& own) { return view_of(own, roll.count(), held.count()); };
  auto view = co_await context.broker.replicas.on_partition(key, roll_and_view);
  const storage::RemoteSegments* const segments = metadata.segments_of(key);
  if (!view || segments == nullptr) co_return std::nullopt;
  const bool has_more_epochs = storage::complete_epochs(*segments, view->history);
  view->uploaded_end = storage::uploaded_end_of(*segments, view->history);
  if (!view->is_leader) levels = {};
  if (view->is_leader && counts_bytes) {
    const Instant began = context.now();
    levels.remote_bytes = storage::remote_bytes_of(*segments, view->history, view->uploaded_end);
    levels.size_computation_ms = static_cast<std::uint64_t>((context.now() - began) / std::chrono::milliseconds{1});
  }
  levels.remote_segments = segments->size();
  const auto tell = [&, sizes = levels](Partition& replica) {
    return tell_log(replica, *view, sizes, has_more_epochs);
  };
  const auto told = co_await context.broker.replicas.on_partition(key, tell);
  if (!told) co_return std::nullopt;
  levels.copy_lag_bytes = view->config.uploads_segments ? view->backlog.closed_bytes : 0;
  levels.copy_lag_segments = view->config.uploads_segments ? view->backlog.closed_segments : 0;
  co_return std::move(*view);
}

}  // namespace muir::server
