#include "server/broker/tiering/store_watch.h"

#include "server/runtime/log.h"
#include "storage/objects/segment_manifest.h"

namespace muir::server {
namespace {

Task<Result<void>> free_seen_segments(Partition& partition, const ReplicaView& view, Offset seen_end) {
  if (&partition.log() != view.log || partition.log().tiering().truncations() != view.truncations)
    co_return ReplicaErrc::not_leader_or_follower;
  partition.log().tiering().note_seen_in_store(seen_end);
  co_await partition.upkeep().apply_retention();
  partition.log_moved();
  partition.upkeep().start_if_due();
  co_return ok();
}

}  // namespace

Task<void> StoreWatch::check_owner() {
  using enum StoreClaim::Standing;
  const TieredStore& store = context_.broker.owned->unchecked();
  const auto claim = context_.broker.owned->claim();
  if (!claim || std::exchange(is_checking_, true)) co_return;
  const Troubles::Attempt attempt(Job::tiered_owner, store.description);
  const auto check = [&] { return claim->check(store); };
  auto verdict = co_await pool_.run(check);
  if (verdict && verdict->standing == unmarked) {
    const auto is_adopted = co_await adopt(*claim, false);
    if (!is_adopted) verdict = is_adopted.error();
    if (is_adopted && *is_adopted) verdict = StoreClaim::Verdict{owner};
  } else if (!verdict && verdict.error().kind == storage::StoreError::Kind::rejected && !claim->is_restored()) {
    const auto is_adopted = co_await adopt(*claim, true);
    if (is_adopted && *is_adopted) verdict = co_await pool_.run(check);
  }
  const BrokerMarks marks(store, *claim);
  storage::StoreResult<std::string> objection = std::string();
  if (verdict && verdict->standing == owner) objection = co_await renew_mark(marks);
  if (!objection) verdict = objection.error();
  const bool is_copy = objection && !objection->empty();
  if (is_copy) verdict = StoreClaim::Verdict{reader, *objection};
  const std::string problem = verdict ? verdict->reason : verdict.error().message;
  if (verdict) {
    context_.is_owner = verdict->standing == owner;
    context_.broker.owned->set_objection(*objection);
    // `muir tiered` finds the objection by this subject.
    troubles().set(Job::tiered_owner, marks.name_of(context_.settings.self), *objection);
  }
  troubles().set(Job::tiered_owner, store.description, is_copy ? "" : problem);
  const std::string kind = verdict ? problem : "unavailable";
  if (std::exchange(logged_problem_, kind) != kind && !context_.is_stopping) {
    if (!problem.empty())
      log_warn(verdict ? "This broker only reads the tiered store" : "The tiered store is unavailable",
               field("store", store.description), field("error", problem));
    const std::string folder = context_.settings.local_folder;
    const auto remember = [&] { std::ignore = remember_store(folder, store); };
    if (problem.empty())
      log_info("Checked the tiered store", field("store", store.description), field("lineage", claim->lineage));
    if (verdict && verdict->standing != unmarked) co_await pool_.run_paid(remember);
  }
  is_checking_ = false;
}

// Only a start can change the endpoint of the store.  Later, an old mark is a write that has been delayed.
Task<storage::StoreResult<std::string>> StoreWatch::renew_mark(const BrokerMarks& marks) {
  constexpr std::int64_t kRecordsPerMark = 120;  // An idle controller writes so many in a minute.
  const NodeId self = context_.settings.self;
  const std::string folder = context_.settings.local_folder;
  const bool is_first = !has_agreed_with_mark_;
  bool is_outdated = false, is_copied = false;
  const auto load = [&] {
    auto loaded = marks.load(self);
    is_outdated = is_first && loaded && *loaded && marks.is_outdated(**loaded, folder);
    is_copied = is_first && loaded && *loaded && marks.is_copied(folder);
    return loaded;
  };
  const auto loaded = co_await pool_.run(load);
  if (!loaded) co_return loaded.error();
  if (is_outdated) co_return std::string("the store is an older copy of the one that this broker has used");
  const std::optional<BrokerMark>& stored = *loaded;
  const auto own = BrokerMark::of(context_.image(), self);
  if (!own) co_return storage::StoreError{.message = "this broker is not registered"};
  if (stored) {
    const storage::OffsetAndEpoch epoch_end = co_await context_.broker.end_of_metadata_epoch(stored->last_record.epoch);
    if (own->contradicts(*stored, epoch_end))
      co_return std::string(
          "a cluster with newer metadata has used the objects, so this one runs on copied or old disks");
  }
  if (is_copied) {
    const bool is_in_original = co_await is_vouched_for(marks, own->broker_epoch);
    if (!is_in_original)
      co_return std::string(
          "this broker runs on a copy of its disk or has moved, and no other broker shows that its cluster is the "
          "original");
  }
  has_agreed_with_mark_ = true;
  troubles().clear(Job::tiered_owner, marks.name_of(self));
  const auto is_newer = [&](const auto& broker) { return stored->last_record.offset.value < broker.second->epoch; };
  const bool is_due = !stored || stored->incarnation != own->incarnation ||
                      std::ranges::any_of(context_.image().cluster.brokers(), is_newer) ||
                      stored->last_record.offset + kRecordsPerMark <= own->last_record.offset;
  // A store that rejects writes is reported by the uploads, and deletions may still work.
  const auto write = [&] { std::ignore = marks.store(self, *own, folder); };
  if (is_due) co_await pool_.run_paid(write);
  co_return std::string();
}

// Only a broker that may use the store writes marks.  One that has done so since this broker registered is in the same
// cluster.
Task<bool> StoreWatch::is_vouched_for(const BrokerMarks& marks, std::int64_t own_epoch) {
  std::vector<NodeId> others;
  for (const auto& [id, broker] : context_.image().cluster.brokers())
    if (id != context_.settings.self && !broker->is_fenced) others.push_back(id);
  for (const NodeId id : others) {
    const auto load = [&] { return marks.load(id); };
    const auto stored = co_await pool_.run(load);
    if (!stored || !*stored || (*stored)->last_record.offset.value < own_epoch) continue;
    const auto epoch_end = co_await context_.broker.end_of_metadata_epoch((*stored)->last_record.epoch);
    const auto known = BrokerMark::of(context_.image(), id);
    if (known && known->incarnation == (*stored)->incarnation && !known->contradicts(**stored, epoch_end))
      co_return true;
  }
  co_return false;
}

// A store is this cluster's if it has most of its newest segments, or if there are none yet.
Task<storage::StoreResult<bool>> StoreWatch::adopt(StoreClaim claim, bool may_be_marked) {
  const auto newest = co_await metadata_.some_newest_segments();
  if (!newest) co_return storage::StoreError{.message = "__remote_log_metadata cannot be read yet"};
  const OwnedStore& store = *context_.broker.owned;
  const std::string folder = context_.settings.local_folder;
  const auto find_and_mark = [&]() -> storage::StoreResult<bool> {
    // The segments of a store that is being moved may arrive before its owner.
    if (!newest->empty() && BrokerMarks(store.unchecked(), claim).has_used_other_store(folder)) return false;
    std::size_t missing = 0;
    for (const auto& [partition, segment] : *newest) {
      const auto found = store.find(partition, segment);
      if (!found && !storage::is_lost_object(found.error())) return found.error();
      missing += found ? 0 : 1;
    }
    if (missing > newest->size() / 4) return false;
    if (!may_be_marked) {  // The segments may have just been copied here, together with their owner.
      const auto again = claim.check(store.unchecked());
      if (!again) return again.error();
      if (again->standing != StoreClaim::Standing::unmarked) return again->standing == StoreClaim::Standing::owner;
    }
    const auto taken = may_be_marked ? claim.take_if_unmarked(store.unchecked()) : claim.take(store.unchecked());
    if (!taken) return taken.error();
    return true;
  };
  co_return co_await pool_.run(find_and_mark);
}

Task<void> StoreWatch::free_segments(std::shared_ptr<TieredReplica> replica, ReplicaView view) {
  const PartitionKey key = key_of(view.partition);
  replica->is_freeing = true;
  Offset seen = view.seen_end;
  while (seen < view.freeable_end && !context_.is_stopping) {
    const storage::RemoteSegments* const segments = metadata_.segments_of(key);
    const auto piece = segments == nullptr ? std::nullopt : storage::piece_at(*segments, view.history, seen);
    if (!piece) break;
    const storage::RemoteSegment segment = *piece->segment;
    const TransferOwner owner = context_.broker.owner_of(view.partition.topic);
    const auto find = [&] {
      const Troubles::Attempt attempt(Job::tiered_gap, subject_of(view.partition));
      return context_.broker.owned->find(view.partition, segment);
    };
    const auto found = co_await context_.transfer(pool_, owner, find);
    replica->lacks_objects = !found;
    if (!found) {
      context_.warn(Job::tiered_gap, "Kept a local segment that was not found in the store", view.partition,
                    found.error().message);
      break;
    }
    seen = piece->end;
  }
  const auto free = [&](Partition& partition) { return free_seen_segments(partition, view, seen); };
  if (view.seen_end < seen) std::ignore = co_await context_.broker.replicas.on_partition(key, free);
  replica->is_freeing = false;
}

}  // namespace muir::server
