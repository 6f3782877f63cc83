#include "server/broker/tiering/follower_rebuilder.h"

#include <utility>

#include "server/replica/partitions/special_timestamp.h"
#include "server/runtime/log.h"

namespace muir::server {
namespace {

constexpr std::string_view kLeaderHasChanged = "the leader has changed";

// Returns a snapshot at `offset`, which may lie within the segment because replicas roll at different times.  Blocks.
storage::StoreResult<OwnedBytes> producers_in(storage::SegmentStore& store, const storage::SegmentAddress& address,
                                              Offset offset) {
  const auto state = store.end_state(address);
  if (!state) return state.error();
  if (address.segment.is_txn_index_empty)
    return storage::rewind_producer_snapshot(state->producer_snapshot, {}, offset);
  const auto aborted = store.aborted(address);
  if (!aborted) return aborted.error();
  return storage::rewind_producer_snapshot(state->producer_snapshot, **aborted, offset);
}

}  // namespace

FollowerRebuilder::FollowerRebuilder(TieringContext& context, RemoteMetadata& metadata, const NodeDialer& dialer)
    : context_(context),
      metadata_(metadata),
      leaders_(context.make_client(dialer)),
      pool_(context.settings.follower_threads) {}

std::optional<NamedPartition> FollowerRebuilder::leader_of(const ReplicaView& view) const {
  const MetadataImage& image = context_.image();
  const auto* const registration = image.topics.find(view.partition.topic_id, view.partition.partition);
  if (registration == nullptr || registration->leader_epoch != view.leader_epoch) return std::nullopt;
  return NamedPartition{image.topics.find(view.partition.topic_id)->name.name, view.partition.partition};
}

// A leader that does not know -6, or does not know the offset yet, is asked for its local start instead.
Task<FollowerRebuilder::Outcome<Offset>> FollowerRebuilder::first_offset_to_copy(const ReplicaView& view) {
  const bool is_empty = view.history.local_start == view.history.log_end;
  if (const auto leader = leader_of(view); leader && is_empty && context_.settings.new_replicas_skip_uploaded) {
    const auto pending = co_await leaders_.list_offset(*leader, kEarliestPendingUploadTimestamp);
    if (pending && *pending != kNoOffset) co_return *pending;
  }
  const auto leader = leader_of(view);
  if (!leader) co_return std::string(kLeaderHasChanged);
  const auto start = co_await leaders_.list_offset(*leader, kEarliestLocalTimestamp);
  if (!start) co_return start.error().message;
  co_return *start;
}

// A segment belongs to the leader's log if the leader has its last offset in the same epoch.
Task<FollowerRebuilder::Outcome<storage::RemoteSegment>> FollowerRebuilder::segment_before(const ReplicaView& view,
                                                                                           Offset offset) {
  const bool is_read = co_await metadata_.catch_up(key_of(view.partition), context_.now());
  const storage::RemoteSegments* const segments = metadata_.segments_of(key_of(view.partition));
  if (!is_read || segments == nullptr) co_return std::string("the remote log metadata is not available");
  std::vector<storage::RemoteSegment> candidates;
  for (const storage::RemoteSegment* const segment : segments->containing(offset + -1)) candidates.push_back(*segment);
  for (const storage::RemoteSegment* const segment : segments->containing(offset))
    if (segment->start_offset == offset) candidates.push_back(*segment);  // The one before may end in another history.
  for (const storage::RemoteSegment& segment : candidates) {
    const auto leader = leader_of(view);
    if (!leader) co_return std::string(kLeaderHasChanged);
    const Epoch epoch = segment.epochs.back().epoch;
    const auto end = co_await leaders_.end_of_epoch(*leader, epoch, context_.settings.self);
    if (!end) co_return end.error().message;
    if (end->epoch == epoch && segment.last_offset < end->end_offset) co_return segment;
  }
  co_return fmt::format("no remote segment of the leader's log has offset {}", offset.value - 1);
}

Task<FollowerRebuilder::Outcome<Offset>> FollowerRebuilder::attempt(const ReplicaView& view, Offset leader_log_start) {
  const auto first = co_await first_offset_to_copy(view);
  if (!first) co_return first.error();
  if (*first <= view.history.log_end) co_return std::string("the leader has the next record again");
  const auto segment = co_await segment_before(view, *first);
  if (!segment) co_return segment.error();
  const TransferOwner owner = context_.broker.owner_of(view.partition.topic);
  const storage::SegmentAddress address{view.partition, *segment, owner.tenant};
  const auto call_store = [&] { return context_.broker.store->end_state(address); };
  auto state = co_await context_.transfer(pool_, owner, call_store);
  if (!state) co_return state.error().message;
  auto epochs = storage::LeaderEpochs::parse(state->leader_epochs);
  if (!epochs) co_return "the leader epochs of the segment are damaged: " + epochs.error().message();
  storage::LogPrefix prefix{leader_log_start, segment->end_offset(), std::move(*epochs),
                            std::move(state->producer_snapshot)};
  if (prefix.producer_snapshot.empty()) prefix.producer_snapshot = storage::encode_producer_snapshot({});
  const auto install = [&](Partition& partition) {
    return partition.follower().start_after(std::move(prefix), view.leader_epoch);
  };
  const auto installed = co_await context_.broker.replicas.on_partition(key_of(view.partition), install);
  if (!installed) co_return installed.error().message();
  co_return segment->end_offset();
}

Task<Result<OwnedBytes>> FollowerRebuilder::first_producers(ReplicaView view) {
  const bool is_read = co_await metadata_.catch_up(key_of(view.partition), context_.now());
  const storage::RemoteSegments* const segments = metadata_.segments_of(key_of(view.partition));
  if (!is_read || segments == nullptr) co_return ReplicaErrc::replica_not_available;
  storage::complete_epochs(*segments, view.history);
  const auto piece = storage::piece_at(*segments, view.history, view.history.local_start + -1);
  if (!piece) co_return storage::encode_producer_snapshot({});
  const TransferOwner owner = context_.broker.owner_of(view.partition.topic);
  const storage::SegmentAddress address{view.partition, *piece->segment, owner.tenant};
  const auto call_store = [&] { return producers_in(*context_.broker.store, address, view.history.local_start); };
  auto snapshot = co_await context_.transfer(pool_, owner, call_store);
  if (snapshot) co_return std::move(*snapshot);
  context_.warn(Job::tiered_read, "Failed to read the producers of a remote segment", view.partition,
                snapshot.error().message);
  co_return ReplicaErrc::kafka_storage_error;
}

Task<void> FollowerRebuilder::rebuild(ReplicaView view, Offset leader_log_start) {
  if (!leader_of(view) || context_.is_stopping) co_return;  // The image is published after the partitions have it.
  context_.count(view.partition.topic, &TieringCounts::rebuild_requests);
  const auto start = co_await attempt(view, leader_log_start);
  if (start) {
    troubles().clear(Job::tiered_read, subject_of(view.partition));
    log_info("Started a replica after the records in the remote store", field("topic", view.partition.topic),
             field("partition", view.partition.partition.value), field("from", view.history.log_end.value),
             field("to", start->value));
    co_return;
  }
  context_.count(view.partition.topic, &TieringCounts::rebuild_errors);
  context_.warn(Job::tiered_read, "Failed to start a replica from the remote store", view.partition, start.error());
  co_await context_.pauses.sleep(context_.settings.retry_backoff);
}

}  // namespace muir::server
