#include "server/broker/tiering/segment_remover.h"

#include <algorithm>
#include <utility>

#include "server/metadata/state/deletions.h"
#include "server/runtime/log.h"

namespace muir::server {
namespace {

constexpr std::size_t kSegmentsPerWrite = 256;
constexpr int kFailuresInARowMax = 3;  // A few objects that cannot be deleted do not stop the others.

std::span<const Uuid> next_write(const std::vector<Uuid>& ids, std::size_t first) {
  return std::span(ids).subspan(first, std::min(kSegmentsPerWrite, ids.size() - first));
}

// The upload of a segment that was given up just now may still run on another broker.
bool is_settled(const RemoteMetadata& metadata, const PartitionKey& key, const storage::RemoteSegment& segment) {
  const storage::RemoteSegments* const segments = metadata.segments_of(key);
  return segments != nullptr && !storage::awaits_late_writes(*segments, segment, metadata.settled_ms());
}

// Raises the log start, if the plan was made with the present role and settings.
Task<Result<void>> confirm_expiry(Partition& partition, const ReplicaView& planned, Offset log_start) {
  const storage::LogConfig& now = partition.log().config();
  const storage::LogConfig& then = planned.config;
  const bool has_same_rules = now.is_tiered == then.is_tiered && now.cleanup_delete == then.cleanup_delete &&
                              now.retention_ms == then.retention_ms && now.retention_bytes == then.retention_bytes;
  if (!has_same_rules || partition.is_stopped() || partition.state().leader_epoch() != planned.leader_epoch)
    co_return ReplicaErrc::not_leader_or_follower;
  const auto raised = co_await partition.upkeep().raise_log_start(log_start);
  partition.log_moved();
  co_return raised;
}

}  // namespace

SegmentRemover::SegmentRemover(TieringContext& context, RemoteMetadata& metadata)
    : context_(context), metadata_(metadata), pool_(context.settings.expiration_threads) {}

std::vector<Uuid> SegmentRemover::all_due(const storage::RemoteSegments& segments, const Uuid& running_upload) const {
  const std::int64_t settled_ms = metadata_.settled_ms();
  std::vector<Uuid> ids;
  for (const storage::RemoteSegment& segment : segments.all())
    if (segment.id != running_upload && !storage::awaits_late_writes(segments, segment, settled_ms))
      ids.push_back(segment.id);
  return ids;
}

storage::ExpiryPlan SegmentRemover::plan_for(const TieredReplica& replica, const ReplicaView& view) const {
  const storage::RemoteSegments* const segments = metadata_.segments_of(key_of(view.partition));
  const storage::LogConfig& config = view.config;
  if (segments == nullptr) return {view.history.log_start, {}};
  if (!config.is_tiered) return {view.history.log_start, all_due(*segments, replica.running_upload)};
  return storage::plan_expiry(*segments, view.history,
                              {.retention_ms = config.cleanup_delete ? config.retention_ms : -1,
                               .retention_bytes = config.cleanup_delete ? config.retention_bytes : -1,
                               .only_local_bytes = view.backlog.only_local_bytes,
                               .uploaded_end = view.uploaded_end,
                               .leader_epoch = view.leader_epoch,
                               .running_upload = replica.running_upload,
                               .now_ms = context_.shard.clock().expiry_ms(),
                               .settled_ms = metadata_.settled_ms(),
                               .kept_start = replica.kept_start});
}

SegmentRemover::Segments SegmentRemover::find_all(const storage::RemotePartition& partition,
                                                  std::span<const Uuid> ids) const {
  Segments found;
  for (const Uuid& id : ids)
    if (const auto* const segment = metadata_.find(key_of(partition), id)) found.push_back(*segment);
  return found;
}

Task<void> SegmentRemover::expire(std::shared_ptr<TieredReplica> replica, ReplicaView view) {
  storage::ExpiryPlan plan = plan_for(*replica, view);
  if (replica->is_expiring) {
    // A store that hangs must not keep expired records in the log, where they count for a tenant.
    plan.deleted.clear();
    if (view.history.log_start < plan.log_start) co_await carry_out(*replica, view, std::move(plan));
    co_return;
  }
  const storage::RemoteSegments* const segments = metadata_.segments_of(key_of(view.partition));
  replica->levels.delete_lag_segments = plan.deleted.size();
  replica->levels.delete_lag_bytes = 0;
  for (const Uuid& id : plan.deleted)
    replica->levels.delete_lag_bytes += static_cast<std::uint64_t>(segments->find(id)->size_bytes);
  if (plan.deleted.empty() && plan.log_start <= view.history.log_start) co_return;
  replica->is_expiring = true;
  co_await carry_out(*replica, view, std::move(plan));
  replica->is_expiring = false;
}

Task<void> SegmentRemover::carry_out(TieredReplica& replica, const ReplicaView& view, storage::ExpiryPlan plan) {
  const bool is_current = co_await context_.broker.pass_barrier();
  if (!is_current) co_return;
  const auto confirm = [&](Partition& partition) { return confirm_expiry(partition, view, plan.log_start); };
  const auto confirmed = co_await context_.broker.replicas.on_partition(key_of(view.partition), confirm);
  if (!confirmed || context_.is_stopping) co_return;
  if (view.history.log_start < plan.log_start) {
    log_info("Raised the start of a tiered log", field("topic", view.partition.topic),
             field("partition", view.partition.partition.value), field("from", view.history.log_start.value),
             field("to", plan.log_start.value));
  }
  co_await context_.broker.write_log_starts();
  co_await remove(view.partition, std::move(plan.deleted), replica.levels);
}

// The segments were listed before the barrier.  Their topic existed then or earlier, so it cannot be too new to know.
Task<void> SegmentRemover::remove_deleted(storage::RemotePartition partition) {
  const storage::RemoteSegments* const segments = metadata_.segments_of(key_of(partition));
  if (segments == nullptr) co_return;
  std::vector<Uuid> ids = all_due(*segments, kZeroUuid);
  if (ids.empty()) co_return;
  const bool is_current = co_await context_.broker.pass_barrier();
  if (!is_current || context_.image().topics.find(partition.topic_id) != nullptr ||
      has_deletion(context_.image(), partition.topic_id))
    co_return;
  TieringLevels unreported;
  co_await remove(std::move(partition), std::move(ids), unreported);
}

// All segments become unreadable before the first object is deleted, which can take long.
Task<void> SegmentRemover::remove(storage::RemotePartition partition, std::vector<Uuid> ids, TieringLevels& levels) {
  using enum storage::RemoteState;
  for (std::size_t first = 0; first < ids.size(); first += kSegmentsPerWrite) {
    Segments started = find_all(partition, next_write(ids, first));
    std::erase_if(started, [](const storage::RemoteSegment& segment) { return segment.state == delete_started; });
    const bool is_written = co_await metadata_.write(partition, std::move(started), delete_started);
    if (!is_written) co_return;
    co_await YieldToLoop();
  }
  int failures = 0;
  for (std::size_t first = 0; first < ids.size() && failures < kFailuresInARowMax; first += kSegmentsPerWrite) {
    const Segments started = find_all(partition, next_write(ids, first));
    Segments removed;
    for (std::size_t i = 0; i < started.size() && failures < kFailuresInARowMax; ++i) {
      const bool is_last_removal = is_settled(metadata_, key_of(partition), started[i]);
      const bool is_removed = co_await remove_objects(partition, started[i]);
      failures = is_removed ? 0 : failures + 1;
      if (!is_removed || !is_last_removal) continue;
      levels.delete_lag_segments -= std::min<std::uint64_t>(levels.delete_lag_segments, 1);
      levels.delete_lag_bytes -= std::min(levels.delete_lag_bytes, static_cast<std::uint64_t>(started[i].size_bytes));
      removed.push_back(started[i]);
    }
    if (removed.empty()) continue;
    log_info("Deleted remote segments", field("topic", partition.topic), field("partition", partition.partition.value),
             field("segments", removed.size()), field("last_offset", removed.back().last_offset.value));
    const bool is_written = co_await metadata_.write(partition, std::move(removed), delete_finished);
    if (!is_written) co_return;
  }
}

Task<bool> SegmentRemover::remove_objects(storage::RemotePartition partition, storage::RemoteSegment segment) {
  if (context_.is_stopping) co_return false;
  const TransferOwner owner = context_.broker.owner_of(partition.topic);
  const storage::SegmentAddress address{std::move(partition), std::move(segment), owner.tenant};
  context_.count(address.partition.topic, &TieringCounts::delete_requests);
  const auto call_store = [&] {
    const Troubles::Attempt attempt(Job::tiered_deletion, subject_of(address.partition));
    const auto owned = context_.broker.owned->check_owner();
    return owned ? context_.broker.store->remove(address) : owned;
  };
  const auto removed = co_await context_.transfer(pool_, owner, call_store);
  if (removed) troubles().clear(Job::tiered_deletion, subject_of(address.partition));
  if (removed) co_return true;
  context_.count(address.partition.topic, &TieringCounts::delete_errors);
  context_.warn(Job::tiered_deletion, "Failed to delete a remote segment", address.partition, removed.error().message);
  co_return false;
}

// Another broker may have finished the deletion before the objects arrived.  The segment is then added again, so that
// they are not forgotten if the removal fails here.
Task<void> SegmentRemover::discard_upload(storage::SegmentAddress address) {
  const Segments failed(1, address.segment);
  const bool is_written = co_await metadata_.write(address.partition, failed, storage::RemoteState::delete_started);
  if (is_written && metadata_.find(key_of(address.partition), address.segment.id) == nullptr) {
    co_await metadata_.write(address.partition, failed, storage::RemoteState::copy_started);
    co_await metadata_.write(address.partition, failed, storage::RemoteState::delete_started);
  }
  co_await remove_objects(std::move(address.partition), std::move(address.segment));
}

}  // namespace muir::server
