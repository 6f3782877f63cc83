#include "server/kraft/quorum/role_log.h"

#include <string>
#include <utility>
#include <vector>

#include <fmt/ranges.h>

#include "server/runtime/log.h"

namespace muir::server {
namespace {

LogField voters_field(const storage::QuorumState& quorum) {
  std::vector<std::int32_t> ids;
  for (const NodeId id : quorum.voters().voters().ids()) ids.push_back(id.value);
  return field("voters", fmt::format("{}", fmt::join(ids, ",")));
}

}  // namespace

void RoleLog::operator()(const storage::QuorumState& quorum) {
  log_voters(quorum);
  const storage::ElectionState election = quorum.election();
  const bool is_new_epoch = election.epoch != election_.epoch;
  const bool has_rivals = quorum.voters().voters().size() > 1;
  if (!role_.empty() && has_rivals) {
    if (is_new_epoch || quorum.state_name() != role_) log_role(quorum);
    const bool has_voted = election.voted && (is_new_epoch || election.voted != election_.voted);
    if (has_voted && quorum.state_name() != "candidate") {
      log_info("Voted in an election of the metadata quorum", field("candidate", election.voted->id.value),
               field("epoch", election.epoch.value));
    }
  }
  role_ = quorum.state_name();
  election_ = election;
}

// The voters of the format tool are copied into the log by the first leader, which is no change.
void RoleLog::log_voters(const storage::QuorumState& quorum) {
  const auto offset = quorum.voters().voters_offset();
  const auto before = std::exchange(voters_offset_, offset);
  if (role_.empty() || offset == before || before == storage::VoterHistory::kBeforeTheLog) return;
  log_info("The voters of the metadata quorum have changed", voters_field(quorum),
           field("offset", offset.value_or(kNoOffset).value));
}

void RoleLog::log_role(const storage::QuorumState& quorum) {
  const LogField epoch = field("epoch", quorum.epoch().value);
  const std::string_view role = quorum.state_name();
  if (role == "prospective" && std::exchange(asked_for_votes_in_, quorum.epoch()) != quorum.epoch()) {
    log_info("Asking for votes because the metadata quorum has no leader that responds", epoch,
             field("last_leader", quorum.leader_id().value_or(kNoNode).value), voters_field(quorum));
  } else if (role == "candidate") {
    log_info("Started an election of the metadata quorum", epoch,
             field("log_end_offset", quorum.log().end_offset().value));
  } else if (quorum.is_leader()) {
    log_info("Won the election of the metadata quorum", epoch, voters_field(quorum));
  } else if (quorum.resigned() != nullptr && quorum.resigned()->has_lost_quorum) {
    log_warn("Resigned as the leader of the metadata quorum because most voters do not fetch", epoch,
             voters_field(quorum));
  } else if (quorum.resigned() != nullptr) {
    log_info("Resigned as the leader of the metadata quorum", epoch);
  } else if (role_ == "leader") {
    log_warn("Lost the leadership of the metadata quorum to a later epoch", epoch);
  }
}

}  // namespace muir::server
