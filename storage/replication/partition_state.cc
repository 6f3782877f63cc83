#include "storage/replication/partition_state.h"

#include <algorithm>
#include <utility>

#include "wire/base/check.h"

namespace muir::storage {

namespace {

bool contains(const std::vector<NodeId>& brokers, NodeId broker) {
  return std::ranges::find(brokers, broker) != brokers.end();
}

}  // namespace

void PartitionState::log_opened(Offset log_start, Offset log_end, Offset high_watermark) {
  CHECK(log_start <= log_end);
  log_start_ = log_start;
  log_end_ = log_end;
  high_watermark_ = std::clamp(high_watermark, log_start, log_end);
}

ReplicationEffects PartitionState::become_leader(const PartitionRegistration& registration,
                                                 std::int32_t min_insync_replicas, Instant now) {
  ReplicationEffects effects;
  if (registration.partition_epoch < partition_epoch_) return effects;

  const bool new_leader = !is_leader();
  // The response to AlterPartition came first.  The controller may still accept a proposal that was made since.
  const bool is_known = !new_leader && registration.partition_epoch == partition_epoch_;
  const bool was_copy = is_copy();  // It may have been truncated below the known ends of its followers.
  registration_ = registration;
  partition_epoch_ = registration.partition_epoch;
  min_insync_replicas_ = min_insync_replicas;
  // A follower that leaves because of its disk was caught up until now, but must not count as about to join.
  for (const NodeId broker : registration.offline_replicas)
    if (isr_.contains(broker) && !contains(registration.isr, broker)) followers_.erase(broker);
  if (!is_known) isr_ = Isr(registration.isr);
  set_followers(registration.replicas);

  if (leader_epoch_ < registration.leader_epoch) {
    // Known at once, even before the first append: a follower with records of a later epoch than any of ours must learn
    // where to truncate.
    leader_epoch_start_ = log_end_;
    if (has_own_epochs()) effects.epoch_start = ReplicationEffects::EpochStart{registration.leader_epoch, log_end_};
    // Another broker may have led in between, and the followers may have truncated their logs for it.
    const bool skips_epoch = leader_epoch_.value + 1 < registration.leader_epoch.value;
    for (auto& [broker, replica] : followers_)
      replica.begin_epoch(now, log_end_, new_leader || was_copy || skips_epoch, contains(registration.isr, broker));
    leader_epoch_ = registration.leader_epoch;
  } else if (was_copy && has_own_epochs()) {
    leader_epoch_start_ = log_end_;
    effects.epoch_start = ReplicationEffects::EpochStart{leader_epoch_, log_end_};
  }
  role_ = ReplicaRole::leader;
  if (advance_high_watermark(now)) effects.high_watermark = high_watermark_;
  return effects;
}

ReplicationEffects PartitionState::become_follower(const PartitionRegistration& registration) {
  if (registration.partition_epoch < partition_epoch_) return {};
  registration_ = registration;
  partition_epoch_ = registration.partition_epoch;
  leader_epoch_ = registration.leader_epoch;
  leader_epoch_start_.reset();
  role_ = ReplicaRole::follower;
  isr_ = Isr();
  followers_.clear();
  return {};
}

ReplicationEffects PartitionState::appended(Offset end, Instant now) {
  CHECK(log_end_ <= end);
  log_end_ = end;
  ReplicationEffects effects;
  if (is_leader() && advance_high_watermark(now)) effects.high_watermark = high_watermark_;
  return effects;
}

bool PartitionState::has_isr_fetched_since(Instant time) const {
  const auto confirms = [this, time](const auto& follower) {
    return !isr_.maximal_contains(follower.first) || follower.second.last_fetch() >= time;
  };
  return is_leader() && std::ranges::all_of(followers_, confirms);
}

FollowerOutcome PartitionState::follower_fetched(const FollowerFetch& fetch, Instant now) {
  const auto found = is_leader() ? followers_.find(fetch.replica) : followers_.end();
  if (found == followers_.end()) return {FollowerVerdict::not_a_replica, {}};

  // A broker that restarted has lost its claim to what its former incarnation fetched (KIP-903).
  const auto alive_epoch = brokers_->alive_broker_epoch(fetch.replica);
  if (fetch.broker_epoch != kAnyBrokerEpoch && alive_epoch && *alive_epoch > fetch.broker_epoch)
    return {FollowerVerdict::stale_broker_epoch, {}};
  // The same while the metadata lacks the new incarnation, or shows it as fenced.
  if (fetch.broker_epoch != kAnyBrokerEpoch && found->second.broker_epoch() > fetch.broker_epoch)
    return {FollowerVerdict::stale_broker_epoch, {}};
  // Otherwise producers would wait for a broker that has come back and cannot append, as if it were about to join.
  const bool has_restarted = found->second.broker_epoch().value_or(fetch.broker_epoch) < fetch.broker_epoch;
  if (has_restarted && !isr_.maximal_contains(fetch.replica)) found->second = RemoteReplica();

  const bool has_other_start = found->second.log_start_offset() != fetch.log_start_offset;
  const Offset low_watermark_before = has_other_start ? low_watermark() : kNoOffset;
  const Offset end_before = found->second.end_offset();
  found->second.fetched(fetch, now);

  FollowerOutcome outcome;
  outcome.effects.proposal = maybe_expand(fetch.replica, found->second);
  if (found->second.end_offset() != end_before && advance_high_watermark(now))
    outcome.effects.high_watermark = high_watermark_;
  outcome.effects.low_watermark_moved = has_other_start && low_watermark_before < low_watermark();
  return outcome;
}

void PartitionState::follower_stayed_caught_up(NodeId follower, Offset offset, Instant time) {
  if (const auto found = followers_.find(follower); found != followers_.end())
    found->second.stayed_caught_up(offset, time);
}

ReplicationEffects PartitionState::leader_said(Offset leader_high_watermark) {
  ReplicationEffects effects;
  const Offset clamped = std::clamp(leader_high_watermark, log_start_, log_end_);
  if (is_leader() || clamped == high_watermark_) return effects;
  high_watermark_ = clamped;
  effects.high_watermark = clamped;
  return effects;
}

void PartitionState::truncated(Offset end) {
  CHECK(!is_leader());
  log_end_ = end;
  log_start_ = std::min(log_start_, end);
  high_watermark_ = std::min(high_watermark_, end);
}

ReplicationEffects PartitionState::log_start_moved(Offset log_start) {
  ReplicationEffects effects;
  const Offset low_watermark_before = low_watermark();
  log_start_ = log_start;
  log_end_ = std::max(log_end_, log_start);
  if (high_watermark_ < log_start) effects.high_watermark = high_watermark_ = log_start;
  effects.low_watermark_moved = low_watermark_before < low_watermark();
  return effects;
}

ReplicationEffects PartitionState::min_insync_replicas_changed(std::int32_t min_insync_replicas, Instant now) {
  min_insync_replicas_ = min_insync_replicas;
  ReplicationEffects effects;
  if (is_leader() && advance_high_watermark(now)) effects.high_watermark = high_watermark_;
  return effects;
}

ReplicationEffects PartitionState::check_isr(Instant now) {
  ReplicationEffects effects;
  if (!is_leader() || isr_.in_flight()) return effects;

  std::vector<NodeId> in_sync;
  for (const NodeId broker : isr_.committed()) {
    const auto follower = followers_.find(broker);
    const bool stays =
        broker == settings_.self ||
        (follower != followers_.end() && follower->second.is_caught_up(log_end_, now, settings_.replica_lag_time_max));
    if (stays) in_sync.push_back(broker);
  }
  if (in_sync.size() == isr_.committed().size()) return effects;

  isr_.propose_shrinkage(++last_proposal_id_);
  effects.proposal = propose(in_sync);
  return effects;
}

bool PartitionState::has_lagging_follower() const {
  const auto lags = [this](NodeId broker) {
    const auto follower = followers_.find(broker);
    return broker != settings_.self && (follower == followers_.end() || follower->second.end_offset() != log_end_);
  };
  return is_leader() && std::ranges::any_of(isr_.committed(), lags);
}

ReplicationEffects PartitionState::isr_decided(std::uint64_t proposal_id, const IsrDecision& decision, Instant now) {
  ReplicationEffects effects;
  if (!isr_.awaits(proposal_id)) return effects;
  if (decision.leader_epoch != leader_epoch_ || decision.partition_epoch < partition_epoch_) return effects;
  isr_ = Isr(decision.isr);
  partition_epoch_ = decision.partition_epoch;
  if (advance_high_watermark(now)) effects.high_watermark = high_watermark_;  // The ISR may be down to the leader.
  return effects;
}

ReplicationEffects PartitionState::isr_refused(std::uint64_t proposal_id, IsrRefusal refusal) {
  ReplicationEffects effects;
  if (!isr_.awaits(proposal_id)) return effects;
  switch (refusal) {
    case IsrRefusal::not_applied:
      isr_.give_up();
      break;
    case IsrRefusal::await_metadata:
      break;  // Stays in flight, and thereby maximal, until metadata replaces it.
    case IsrRefusal::try_again:
      effects.proposal = last_proposal_;
      break;
  }
  return effects;
}

EpochCheck PartitionState::check_epoch(std::optional<Epoch> current_leader_epoch) const {
  if (!current_leader_epoch || *current_leader_epoch == leader_epoch_) return EpochCheck::current;
  return *current_leader_epoch < leader_epoch_ ? EpochCheck::fenced : EpochCheck::unknown;
}

Commitment PartitionState::commitment(Offset end) const {
  if (!is_leader()) return Commitment::not_leader;
  if (high_watermark_ < end) return Commitment::waiting;
  const bool enough = effective_min_isr() <= static_cast<std::int32_t>(isr_.maximal_size());
  return enough ? Commitment::committed : Commitment::committed_below_min_isr;
}

bool PartitionState::is_under_min_isr() const {
  return is_leader() && static_cast<std::int32_t>(isr_.committed().size()) < effective_min_isr();
}

Offset PartitionState::low_watermark() const {
  Offset lowest = log_start_;
  for (const auto& [broker, replica] : followers_)
    if (brokers_->alive_broker_epoch(broker)) lowest = std::min(lowest, replica.log_start_offset());
  return lowest;
}

bool PartitionState::awaits_first_fetch_of(NodeId broker) const {
  if (high_watermark_ == log_end_ || !isr_.contains(broker)) return false;
  const auto follower = followers_.find(broker);
  return follower != followers_.end() && follower->second.end_offset() == kNoOffset;
}

bool PartitionState::is_adding_replica(NodeId broker) const { return contains(registration_.adding_replicas, broker); }

NodeId PartitionState::nearest_replica(const std::vector<NodeId>& near, Offset fetch_offset) const {
  if (!is_leader() || contains(near, settings_.self)) return kNoNode;
  NodeId nearest = kNoNode;
  const RemoteReplica* best = nullptr;
  const auto rank = [](const RemoteReplica& replica) {
    return std::pair{replica.end_offset(), replica.last_caught_up()};
  };
  for (const auto& [broker, replica] : followers_) {
    const bool has_offset = replica.log_start_offset() <= fetch_offset && fetch_offset <= replica.end_offset();
    if (!contains(near, broker) || !isr_.contains(broker) || !has_offset) continue;
    if (best != nullptr && rank(replica) < rank(*best)) continue;
    nearest = broker;
    best = &replica;
  }
  return nearest;
}

// A replica that a reassignment adds counts once it is in sync, because the partition is no less safe without it than
// before.  An eligible leader must not miss a committed record, and only the metadata tells whether there is one.
std::int32_t PartitionState::effective_min_isr() const {
  auto replicas = std::ssize(followers_) + 1;
  if (!registration_.has_eligible_leaders && registration_.partition_epoch == partition_epoch_)
    replicas -= std::ranges::count_if(registration_.adding_replicas, [this](NodeId id) { return !isr_.contains(id); });
  return std::min(min_insync_replicas_, static_cast<std::int32_t>(replicas));
}

void PartitionState::set_followers(const std::vector<NodeId>& replicas) {
  std::erase_if(followers_, [&](const auto& entry) { return !contains(replicas, entry.first); });
  for (const NodeId broker : replicas)
    if (broker != settings_.self) followers_.try_emplace(broker);
}

bool PartitionState::may_join_isr(NodeId broker, const RemoteReplica& replica) const {
  const auto fetched_as = replica.broker_epoch();
  const auto alive_epoch = brokers_->alive_broker_epoch(broker);
  if (!fetched_as || !alive_epoch || brokers_->is_shutting_down(broker)) return false;
  return *fetched_as == kAnyBrokerEpoch || *fetched_as == *alive_epoch;
}

bool PartitionState::advance_high_watermark(Instant now) {
  if (is_under_min_isr()) return false;
  Offset committed = log_end_;
  for (const auto& [broker, replica] : followers_) {
    if (replica.end_offset() >= committed) continue;
    // A follower about to join is waited for already: otherwise a busy leader could keep it out for ever.
    const bool about_to_join =
        replica.is_caught_up(log_end_, now, settings_.replica_lag_time_max) && may_join_isr(broker, replica);
    if (isr_.maximal_contains(broker) || about_to_join) committed = replica.end_offset();
  }
  if (committed <= high_watermark_) return false;
  high_watermark_ = committed;
  return true;
}

std::optional<IsrProposal> PartitionState::maybe_expand(NodeId broker, const RemoteReplica& replica) {
  if (isr_.in_flight() || isr_.contains(broker) || !may_join_isr(broker, replica)) return std::nullopt;
  const bool in_sync = replica.end_offset() >= high_watermark_ && replica.end_offset() >= leader_epoch_start_;
  if (!in_sync) return std::nullopt;

  isr_.propose_expansion(++last_proposal_id_, broker);
  std::vector<NodeId> isr = isr_.committed();
  isr.push_back(broker);
  return propose(isr);
}

IsrProposal PartitionState::propose(const std::vector<NodeId>& isr) {
  IsrProposal proposal{last_proposal_id_, leader_epoch_, partition_epoch_, {}};
  for (const NodeId broker : isr) {
    const auto follower = followers_.find(broker);
    const auto epoch = broker == settings_.self       ? brokers_->alive_broker_epoch(broker)
                       : follower == followers_.end() ? std::nullopt
                                                      : follower->second.broker_epoch();
    proposal.isr.push_back({broker, epoch.value_or(kAnyBrokerEpoch)});
  }
  last_proposal_ = proposal;
  return proposal;
}

}  // namespace muir::storage
