#include <algorithm>

#include "storage/raft/quorum_state.h"
#include "storage/raft/state_change.h"

namespace muir::storage {

// As the leader.  A follower that shares our log up to its offset has thereby acknowledged all of it.
Actions QuorumState::receive(const QuorumFetchRequest& request, Instant now) {
  Actions actions;
  QuorumFetchResponse response;
  auto* leader = std::get_if<LeaderState>(&state_);
  if (request.offset < Offset{0} || request.last_fetched_epoch < Epoch{0} ||
      request.current_leader_epoch < request.last_fetched_epoch || request.replica.id == config_.local.id) {
    response.error = QuorumError::invalid_request;
  } else if (request.current_leader_epoch < epoch_) {
    response.error = QuorumError::fenced_leader_epoch;
  } else if (epoch_ < request.current_leader_epoch) {
    response.error = QuorumError::unknown_leader_epoch;
  } else if (leader == nullptr) {
    response.error = QuorumError::not_leader_or_follower;
  } else {
    const auto snapshot = log_.latest_snapshot();
    auto position = log_.validate(request.offset, request.last_fetched_epoch);
    // An empty log is filled sooner from a snapshot than from records.
    if (request.offset == Offset{0} && snapshot && *snapshot != kBootstrapSnapshotId)
      position = {LogSummary::Position::Kind::snapshot, *snapshot};
    if (position.kind == LogSummary::Position::Kind::snapshot) response.snapshot = position.at;
    if (position.kind == LogSummary::Position::Kind::diverging) response.diverging = position.at;
    const bool counts = position.kind == LogSummary::Position::Kind::valid && request.replica.id >= NodeId{0};
    if (counts && leader->fetched(request.replica, request.offset, log_.end_offset(), now)) advance(actions);
    response.high_watermark = leader->high_watermark().value_or(kNoOffset);
  }
  response.leader = hint();
  actions.push_back(SendResponse{std::move(response)});
  return actions;
}

// A voter's fetch acknowledges: it asks for what follows the part of its log that is on the disk.
void QuorumState::fetch(NodeId from, Actions& actions, Instant now) {
  if (log_.synced_offset() < log_.end_offset()) return;
  send(from, QuorumFetchRequest{config_.local, epoch_, log_.end_offset(), log_.end().epoch}, actions, now);
}

// Returns when to ask another replica for the leader; nothing if there is no need.  An observer holds no election, so
// only others can tell it that its leader was replaced.  It begins to ask before the voters can have elected a
// successor, because its session as a broker runs from that moment.
std::optional<Instant> QuorumState::next_search() const {
  if (std::holds_alternative<UnattachedState>(state_)) return search_paused_until_;
  const auto* follower = std::get_if<FollowerState>(&state_);
  if (follower == nullptr || is_voter() || follower->fetching_snapshot) return std::nullopt;
  const Instant deadline = std::max(follower->fetch_deadline, follower->transfer_deadline);
  return std::max(search_paused_until_, deadline - config_.fetch_timeout / 2);
}

// Every replica names the leader in its response.  They are asked in turn, one for each retry backoff.  One that has
// not responded yet is skipped, so that it delays nothing.
void QuorumState::fetch_from_anybody(Actions& actions, Instant now) {
  if (now < search_paused_until_) return;
  search_paused_until_ = now + std::max(config_.retry_backoff, std::chrono::milliseconds{1});
  std::vector<NodeId> others;
  for (int i = 0; i < config_.bootstrap_servers; ++i) others.push_back(NodeId{-2 - i});
  const auto* follower = std::get_if<FollowerState>(&state_);
  const NodeId failed_leader = follower != nullptr && !is_voter() ? follower->leader_id : kNoNode;
  // The bootstrap servers may all be silent.  A voter need not care: a new leader tells it.
  if (others.empty() || !is_voter())
    for (const NodeId id : voters_.voters().ids())
      if (id != config_.local.id && id != failed_leader) others.push_back(id);
  for (std::size_t tried = 0; tried < others.size(); ++tried) {
    next_bootstrap_server_ = (next_bootstrap_server_ + 1) % static_cast<int>(others.size());
    const NodeId next = others[static_cast<std::size_t>(next_bootstrap_server_)];
    if (pacing_.is_ready(next, now)) return fetch(next, actions, now);
  }
}

// As a follower.
Actions QuorumState::receive(Answered request, const QuorumFetchResponse& response, Instant now) {
  Actions actions;
  if (!pacing_.answered(request.from, request.number)) return actions;
  if (absorb(response.error, response.leader, actions, now)) {
    if (has_changed_state(actions) || response.error == QuorumError::none) return actions;
    // A refusal without news would be repeated at once.
    if (!is_voter() && actions.empty()) return request_failed(request.from, now);
    pacing_.failed(request.from, now);
    return actions;
  }
  auto* follower = std::get_if<FollowerState>(&state_);
  // A bootstrap server that turned out to be the leader counts as it.
  if (follower == nullptr || (request.from >= NodeId{0} && request.from != follower->leader_id)) return actions;
  follower->fetch_deadline = now + config_.fetch_timeout;
  follower->has_fetched = true;
  // The leader may also be asked as a bootstrap server.  That response is about the log as it was before this one.
  pacing_.reset();
  take(response, request.from, actions);
  return actions;
}

void QuorumState::take(const QuorumFetchResponse& response, NodeId from, Actions& actions) {
  if (response.diverging) {
    truncate_for(*response.diverging, actions);
  } else if (response.snapshot) {
    begin_snapshot(*response.snapshot, from, actions);
  } else {
    leader_high_watermark_ = std::max(leader_high_watermark_, response.high_watermark);
    actions.push_back(AppendFetched{});
    advance(actions);
  }
}

}  // namespace muir::storage
