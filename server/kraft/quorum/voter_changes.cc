#include "server/kraft/quorum/voter_changes.h"

#include <algorithm>
#include <optional>
#include <utility>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "server/runtime/log.h"
#include "server/runtime/log_rate_limiter.h"

namespace muir::server {
namespace {

using wire::ErrorCode;
using Refusal = std::optional<VoterChange>;

constexpr std::chrono::milliseconds kCatchUpInterval{20};
// An observer of Apache Kafka does not fetch while it asks to join, so it always lacks the newest records.
constexpr std::chrono::milliseconds kLagMax{2000};

std::string describe(const storage::ReplicaKey& replica) {
  return fmt::format("ReplicaKey(id={}, directoryId={})", replica.id.value, replica.directory_id.to_string());
}

std::string describe(const storage::VoterSet& voters) {
  std::vector<std::string> keys;
  for (const auto& [id, voter] : voters.by_id()) keys.push_back(describe(voter.key));
  return fmt::format("[{}]", fmt::join(keys, ", "));
}

VoterChange error(ErrorCode code, std::string message = "") { return {code, std::move(message)}; }

bool is_valid(const storage::ReplicaKey& replica) { return NodeId{0} <= replica.id && !replica.directory_id.is_zero(); }

bool supports(const storage::KRaftVersionRange& range, std::int16_t version) {
  return range.min <= version && version <= range.max;
}

const storage::Endpoint* default_endpoint(const storage::Voter& voter, const VoterRules& rules) {
  const auto found = std::ranges::find(voter.endpoints, rules.listener_name, &storage::Endpoint::listener_name);
  return found == voter.endpoints.end() ? nullptr : &*found;
}

// Returns why no change may begin now.
Refusal check_is_settled(const MetadataQuorum& quorum) {
  if (!quorum.is_leader()) return error(ErrorCode::NOT_LEADER_OR_FOLLOWER);
  if (quorum.leader().is_probing_voter())
    return error(ErrorCode::REQUEST_TIMED_OUT, "Another change of the voters is in progress: try again");
  if (!quorum.leader().has_committed_epoch())
    return error(ErrorCode::REQUEST_TIMED_OUT, "The leader has not committed a record of its epoch yet: try again");
  if (!quorum.leader().has_committed_voters())
    return error(ErrorCode::REQUEST_TIMED_OUT, "The last change of the voters is not committed yet: try again");
  return std::nullopt;
}

Refusal check_may_change(const MetadataQuorum& quorum, std::string_view what) {
  if (auto refusal = check_is_settled(quorum)) return refusal;
  if (quorum.kraft_version() > 0) return std::nullopt;
  return error(ErrorCode::UNSUPPORTED_VERSION,
               fmt::format("Cluster doesn't support {} voter because the kraft.version feature is 0", what));
}

Refusal check_may_add(const MetadataQuorum& quorum, const VoterRules& rules, const storage::Voter& voter) {
  if (!quorum.is_leader()) return error(ErrorCode::NOT_LEADER_OR_FOLLOWER);
  if (!is_valid(voter.key)) return error(ErrorCode::INVALID_REQUEST, "The new voter needs an id and a directory id");
  if (default_endpoint(voter, rules) == nullptr)
    return error(ErrorCode::INVALID_REQUEST, fmt::format("The new voter needs the listener {}", rules.listener_name));
  if (auto refusal = check_may_change(quorum, "adding")) return refusal;
  if (quorum.voters().find(voter.key.id) == nullptr) return std::nullopt;
  return error(ErrorCode::DUPLICATE_VOTER, fmt::format("The voter id for {} is already part of the set of voters {}.",
                                                       describe(voter.key), describe(quorum.voters())));
}

Refusal check_response(const MetadataQuorum& quorum, const storage::ReplicaKey& replica, const ProbedVoter& probed) {
  if (!probed.failure.empty()) {
    return error(ErrorCode::REQUEST_TIMED_OUT,
                 fmt::format("The leader cannot reach the new voter {}: {}", describe(replica), probed.failure));
  }
  if (supports(probed.kraft_versions, quorum.kraft_version())) return std::nullopt;
  return error(
      ErrorCode::INVALID_REQUEST,
      fmt::format("The new voter {} supports kraft.version {} to {}, but the cluster has {}", describe(replica),
                  probed.kraft_versions.min, probed.kraft_versions.max, quorum.kraft_version()));
}

// A controller that joins by itself has no operator who would read the response.
VoterChange logged(const MetadataQuorum& quorum, VoterChange refusal) {
  thread_local LogRateLimiter limiter;
  if (limiter.admits(quorum.clock().now()))
    log_warn("Rejected a new voter of the metadata quorum", field("why", refusal.message),
             field("left_out", limiter.left_out()));
  return refusal;
}

bool has_caught_up(MetadataQuorum& quorum, const storage::ReplicaKey& replica) {
  const QuorumDescription description = quorum.describe();
  const auto found = std::ranges::find(description.observers, replica, &QuorumDescription::Replica::key);
  if (found == description.observers.end()) return false;
  const std::chrono::milliseconds lag{quorum.clock().wall_ms() - found->last_caught_up_timestamp_ms};
  return description.high_watermark <= found->log_end_offset || lag <= kLagMax;
}

// Returns false if the deadline has passed, or this replica has ended.
Task<bool> wait_until_caught_up(MetadataQuorum& quorum, storage::ReplicaKey replica, Instant deadline) {
  while (quorum.is_leader() && !has_caught_up(quorum, replica)) {
    const Instant now = quorum.clock().now();
    if (deadline <= now) co_return false;
    const bool is_running = co_await quorum.replicas().wait_for_progress(now + kCatchUpInterval);
    if (!is_running) co_return false;
  }
  co_return true;
}

// Records that a full disk has refused are withdrawn, and others get their offsets.  So the voters are compared too.
Task<VoterChange> commit(MetadataQuorum& quorum, storage::VoterSet voters, std::chrono::milliseconds timeout) {
  const Epoch epoch = quorum.epoch();
  const Instant deadline = quorum.clock().now() + timeout;
  const auto range = quorum.leader().append_voters(voters);
  if (!range) co_return error(ErrorCode::NOT_LEADER_OR_FOLLOWER);
  for (bool is_running = true;;) {
    if (range->end_offset <= quorum.high_watermark() && quorum.voters() == voters) co_return error(ErrorCode::NONE);
    if (!is_running || !quorum.is_leader() || quorum.epoch() != epoch) break;
    if (deadline <= quorum.clock().now())
      co_return error(ErrorCode::REQUEST_TIMED_OUT, "The new voters were not committed in time, but may still be");
    is_running = co_await quorum.replicas().wait_for_progress(deadline);
  }
  co_return error(ErrorCode::NOT_LEADER_OR_FOLLOWER);
}

VoterChange append(MetadataQuorum& quorum, const storage::VoterSet& voters) {
  return error(quorum.leader().append_voters(voters) ? ErrorCode::NONE : ErrorCode::NOT_LEADER_OR_FOLLOWER);
}

}  // namespace

// Other changes may be made while this one waits for the observer.  Then all checks are repeated.
Task<VoterChange> add_voter(MetadataQuorum& quorum, VoterRules rules, storage::Voter voter, Instant deadline,
                            bool ack_when_committed) {
  for (;;) {
    if (auto refusal = check_may_add(quorum, rules, voter)) co_return std::move(*refusal);
    storage::Endpoint endpoint = *default_endpoint(voter, rules);
    const ProbedVoter probed = co_await quorum.leader().probe_voter(std::move(endpoint));
    if (auto refusal = check_may_add(quorum, rules, voter)) co_return std::move(*refusal);
    if (auto refusal = check_response(quorum, voter.key, probed)) co_return logged(quorum, std::move(*refusal));
    voter.kraft_versions = probed.kraft_versions;
    if (has_caught_up(quorum, voter.key)) break;
    const bool is_in_time = co_await wait_until_caught_up(quorum, voter.key, deadline);
    if (is_in_time) continue;
    const std::string why =
        fmt::format("Aborted add voter operation for {} since it is lagging behind", describe(voter.key));
    co_return logged(quorum, error(ErrorCode::REQUEST_TIMED_OUT, why));
  }
  storage::VoterSet voters = *quorum.voters().with(voter);
  if (!ack_when_committed) co_return append(quorum, voters);
  co_return co_await commit(quorum, std::move(voters), rules.commit_timeout);
}

Task<VoterChange> remove_voter(MetadataQuorum& quorum, VoterRules rules, storage::ReplicaKey replica) {
  if (quorum.is_leader() && !is_valid(replica))
    co_return error(ErrorCode::INVALID_REQUEST, "The voter needs an id and a directory id");
  if (auto refusal = check_may_change(quorum, "removing")) co_return std::move(*refusal);
  auto voters = quorum.voters().without(replica);
  if (!voters) {
    co_return error(ErrorCode::VOTER_NOT_FOUND, fmt::format("Cannot remove voter {} from the set of voters {}",
                                                            describe(replica), describe(quorum.voters())));
  }
  co_return co_await commit(quorum, std::move(*voters), rules.commit_timeout);
}

VoterChange update_voter(MetadataQuorum& quorum, const VoterRules& rules, storage::Voter voter, Epoch epoch) {
  if (epoch < quorum.epoch()) return error(ErrorCode::FENCED_LEADER_EPOCH);
  if (quorum.epoch() < epoch) return error(ErrorCode::UNKNOWN_LEADER_EPOCH);
  if (!quorum.is_leader()) return error(ErrorCode::NOT_LEADER_OR_FOLLOWER);
  const storage::KRaftVersionRange versions = voter.kraft_versions;
  if (!is_valid(voter.key) || versions.min < 0 || versions.max < versions.min) return error(ErrorCode::INVALID_REQUEST);
  if (auto refusal = check_is_settled(quorum)) return std::move(*refusal);
  if (!supports(versions, quorum.kraft_version()) || default_endpoint(voter, rules) == nullptr)
    return error(ErrorCode::INVALID_REQUEST);
  const auto voters = quorum.voters().updated(voter);
  if (!voters) return error(ErrorCode::VOTER_NOT_FOUND);
  if (quorum.kraft_version() == 0) {
    quorum.leader().note_report(std::move(voter));
    return {};
  }
  return *voters == quorum.voters() ? VoterChange{} : append(quorum, *voters);
}

}  // namespace muir::server
