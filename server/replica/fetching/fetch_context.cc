#include "server/replica/fetching/fetch_context.h"

#include <unordered_map>

#include "server/errors/replica_errc.h"

namespace muir::server {
namespace {

// A partition named twice counts once: where it came first, as it came last.
std::vector<FetchPartition> without_duplicates(std::vector<FetchPartition> wanted) {
  std::unordered_map<FetchTarget, std::size_t> places;
  std::size_t kept = 0;
  for (std::size_t i = 0; i < wanted.size(); ++i) {
    const auto [place, is_new] = places.try_emplace(wanted[i].target, kept);
    if (place->second != i) wanted[place->second] = std::move(wanted[i]);
    if (is_new) ++kept;
  }
  wanted.resize(kept);
  return wanted;
}

}  // namespace

Result<FetchContext> FetchContext::begin(FetchSessionCache& cache, FetchSessionRequest request,
                                         const TopicNameOf& topic_name_of, Instant now) {
  FetchContext context;
  context.uses_topic_ids_ = request.uses_topic_ids;
  context.from_follower_ = request.from_follower;
  context.tenant_ = request.tenant;
  context.payer_ = request.payer;
  context.view_ = std::move(request.view);

  const auto session = cache.find(request.session_id, request.tenant);
  const std::int32_t epoch = request.session_epoch;
  if (epoch == kInitialFetchEpoch || epoch == kFinalFetchEpoch) {
    if (session) cache.remove(session->id());
    context.kind_ = epoch == kInitialFetchEpoch ? Kind::full : Kind::sessionless;
    context.take_partitions(std::move(request.partitions));
    return context;
  }

  if (!session) return ReplicaErrc::fetch_session_id_not_found;
  if (session->epoch() != epoch) return ReplicaErrc::invalid_fetch_session_epoch;
  if (session->uses_topic_ids() != request.uses_topic_ids) return ReplicaErrc::fetch_session_topic_id_error;

  context.forgotten_ = session->update(request.partitions, request.forgotten);
  if (session->size() == 0) {  // Nothing left to remember.
    cache.remove(session->id());
    context.forgotten_.clear();
    context.take_partitions(std::move(request.partitions));
    return context;
  }
  cache.touch(*session, now);
  context.resume(session, topic_name_of);
  if (context.try_charge(session->charge(), session->partition_bytes(), cache, now)) return context;
  cache.remove(session->id());  // The client continues with full requests.
  return ReplicaErrc::fetch_session_id_not_found;
}

void FetchContext::take_partitions(std::vector<FetchPartition> partitions) {
  partitions_ = without_duplicates(std::move(partitions));
  for (std::size_t i = 0; i < partitions_.size(); ++i) partitions_[i].slot = partitions_[i].turn = i;
}

void FetchContext::resume(std::shared_ptr<FetchSession> session, const TopicNameOf& topic_name_of) {
  kind_ = Kind::incremental;
  session_ = std::move(session);
  session_->advance_epoch();
  epoch_after_ = session_->epoch();
  watches_ = session_->take_watches(view_);
  if (watches_) {
    for (const FetchSlotId slot : watches_->take_moved()) session_->wake(slot);
  } else {
    session_->wake_all();
  }
  partitions_ = session_->active(topic_name_of);
  has_idle_partitions_ = partitions_.size() < session_->size();
}

FetchWatches& FetchContext::watches(WatchHomes& homes) {
  if (!watches_) watches_ = std::make_unique<FetchWatches>(homes);
  return *watches_;
}

const FetchPartition* FetchContext::wake(FetchSlotId slot) {
  return kind_ == Kind::incremental ? session_->wake(slot) : &partitions_[slot];
}

// Returns false if the tenant has no room for the session.
bool FetchContext::try_charge(StateCharge& charge, std::size_t partition_bytes, FetchSessionCache& cache,
                              Instant now) const {
  if (payer_ == nullptr) return true;
  const std::size_t bytes = 2 * sizeof(FetchSession) + partition_bytes;
  if (charge.try_set(payer_, bytes, StateUse::cache)) return true;
  cache.remove_unused_of(tenant_, now);
  return charge.try_set(payer_, bytes, StateUse::cache);
}

std::vector<const FetchedPartition*> FetchContext::told(const std::vector<FetchedPartition>& answers) const {
  std::vector<const FetchedPartition*> told;
  const bool is_incremental = kind_ == Kind::incremental;
  if (is_overtaken()) return told;
  for (const FetchedPartition& answer : answers)
    if (!is_incremental || session_->would_tell(answer.target, answer.mark())) told.push_back(&answer);
  return told;
}

FetchContext::End FetchContext::end_untold() {
  if (kind_ != Kind::incremental) return {};
  if (is_overtaken()) return {ReplicaErrc::invalid_fetch_session_epoch, session_->id()};
  session_->keep_watches(std::move(watches_), std::move(view_));
  return {{}, session_->id()};
}

FetchContext::End FetchContext::end(FetchSessionCache& cache, std::vector<FetchedPartition>& answers, Instant now) {
  if (kind_ == Kind::sessionless) return {};

  if (kind_ == Kind::incremental) {
    if (is_overtaken()) answers.clear();
    std::erase_if(answers, [&](const auto& answer) { return !session_->tell(answer.target, answer.mark()); });
    return end_untold();
  }

  std::size_t partition_bytes = 0;
  for (const FetchPartition& partition : partitions_) partition_bytes += session_bytes_of(partition.target);
  StateCharge charge;
  if (!try_charge(charge, partition_bytes, cache, now)) return {};
  const auto session = cache.create(from_follower_, uses_topic_ids_, answers.size(), now, tenant_);
  if (!session) return {};
  session->charge() = std::move(charge);
  session->keep_watches(std::move(watches_), std::move(view_));
  std::unordered_map<FetchTarget, const FetchPartition*> wanted;
  for (const FetchPartition& partition : partitions_) wanted.emplace(partition.target, &partition);
  for (const FetchedPartition& answer : answers)
    if (const auto found = wanted.find(answer.target); found != wanted.end())
      session->open(*found->second, answer.mark());
  cache.touch(*session, now);
  return {{}, session->id()};
}

}  // namespace muir::server
