#include "server/quorum/voter_changes.h"

#include <algorithm>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "server/runtime/shard.h"

namespace muir::server {
namespace {

using wire::ErrorCode;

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

// Returns why no change may begin now.
VoterChange refusal_of(const MetadataQuorum& quorum, std::string_view what) {
  if (!quorum.is_leader()) return {ErrorCode::NOT_LEADER_OR_FOLLOWER, ""};
  if (quorum.kraft_version() == 0) {
    return {ErrorCode::UNSUPPORTED_VERSION,
            fmt::format("Cluster doesn't support {} voter because the kraft.version feature is 0", what)};
  }
  const auto at = quorum.voters_offset();
  if (at && quorum.high_watermark() <= *at) {
    return {ErrorCode::REQUEST_TIMED_OUT,
            fmt::format("Request timed out waiting for voters to commit the latest voter change at {} with HWM {}",
                        at->value, quorum.high_watermark().value)};
  }
  return {};
}

Task<VoterChange> append(MetadataQuorum& quorum, storage::VoterSet voters, bool ack_when_committed = true) {
  const auto range = quorum.append_voters(voters);
  if (!range) co_return VoterChange{ErrorCode::NOT_LEADER_OR_FOLLOWER, ""};
  if (!ack_when_committed) co_return VoterChange{};
  const auto committed = co_await quorum.committed(range->end_offset);
  if (!committed) co_return VoterChange{ErrorCode::NOT_LEADER_OR_FOLLOWER, ""};
  co_return VoterChange{};
}

bool has_caught_up(MetadataQuorum& quorum, const storage::ReplicaKey& replica) {
  const QuorumDescription description = quorum.describe();
  const auto found = std::ranges::find(description.observers, replica, &QuorumDescription::Replica::key);
  if (found == description.observers.end()) return false;
  const std::chrono::milliseconds lag{Shard::current()->clock().wall_ms() - found->last_caught_up_timestamp_ms};
  return description.high_watermark <= found->log_end_offset || lag <= kLagMax;
}

VoterChange note_static_voter(MetadataQuorum& quorum, storage::Voter voter) {
  if (voter.key.directory_id.is_zero() || voter.endpoints.empty()) return {ErrorCode::INVALID_REQUEST, ""};
  if (quorum.voters().find(voter.key.id) == nullptr) return {ErrorCode::VOTER_NOT_FOUND, ""};
  quorum.note_report(std::move(voter));
  return {};
}

}  // namespace

Task<VoterChange> add_voter(MetadataQuorum& quorum, storage::Voter voter, Instant deadline, bool ack_when_committed) {
  auto refusal = refusal_of(quorum, "adding");
  if (refusal.error != ErrorCode::NONE) co_return refusal;
  if (quorum.voters().find(voter.key.id) != nullptr) {
    co_return VoterChange{ErrorCode::DUPLICATE_VOTER,
                          fmt::format("The voter id for {} is already part of the set of voters {}.",
                                      describe(voter.key), describe(quorum.voters()))};
  }
  const Clock& clock = Shard::current()->clock();
  while (quorum.is_leader() && !has_caught_up(quorum, voter.key)) {
    if (deadline <= clock.now()) {
      co_return VoterChange{
          ErrorCode::REQUEST_TIMED_OUT,
          fmt::format("Aborted add voter operation for {} since it is lagging behind", describe(voter.key))};
    }
    co_await sleep_until(clock.now() + kCatchUpInterval);
  }
  refusal = refusal_of(quorum, "adding");  // Another change may have begun.
  if (refusal.error != ErrorCode::NONE) co_return refusal;
  auto voters = quorum.voters().with(voter);
  if (!voters) co_return VoterChange{ErrorCode::DUPLICATE_VOTER, ""};
  co_return co_await append(quorum, std::move(*voters), ack_when_committed);
}

Task<VoterChange> remove_voter(MetadataQuorum& quorum, storage::ReplicaKey replica) {
  auto refusal = refusal_of(quorum, "removing");
  if (refusal.error != ErrorCode::NONE) co_return refusal;
  auto voters = quorum.voters().without(replica);
  if (!voters) {
    co_return VoterChange{ErrorCode::VOTER_NOT_FOUND, fmt::format("Cannot remove voter {} from the set of voters {}",
                                                                  describe(replica), describe(quorum.voters()))};
  }
  auto changed = co_await append(quorum, std::move(*voters));
  if (changed.error == ErrorCode::NONE && replica.id == quorum.local_id()) quorum.resign();
  co_return changed;
}

Task<VoterChange> update_voter(MetadataQuorum& quorum, storage::Voter voter) {
  if (quorum.is_leader() && quorum.kraft_version() == 0) co_return note_static_voter(quorum, std::move(voter));
  auto refusal = refusal_of(quorum, "updating");
  if (refusal.error != ErrorCode::NONE) co_return refusal;
  auto voters = quorum.voters().updated(voter);
  if (!voters) co_return VoterChange{ErrorCode::VOTER_NOT_FOUND, ""};
  if (*voters == quorum.voters()) co_return VoterChange{};
  co_return co_await append(quorum, std::move(*voters));
}

}  // namespace muir::server
