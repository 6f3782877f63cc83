#include "server/client/admin/liveness.h"

#include <algorithm>

#include <fmt/format.h>

#include "server/client/admin/metadata_quorum.h"

namespace muir::server::operations {
namespace {

using wire::ErrorCode;

// A voter that runs fetches twice a second, also from an idle log.
constexpr std::int64_t kVoterSilenceMsMax = 5000;

bool means_no_controller(const OperationError& error) {
  return error.cause == OperationError::Cause::unreachable || error.code == ErrorCode::REQUEST_TIMED_OUT ||
         error.code == ErrorCode::NOT_CONTROLLER || error.code == ErrorCode::NOT_LEADER_OR_FOLLOWER;
}

// All times are by the clock of the leader, which gives the present time for itself.
std::set<std::int32_t> silent_voters(const QuorumState& quorum) {
  std::int64_t now_ms = -1;
  for (const auto& voter : quorum.current_voters) now_ms = std::max(now_ms, voter.last_fetch_timestamp);
  std::set<std::int32_t> silent;
  for (const auto& voter : quorum.current_voters) {
    const bool is_silent = now_ms - std::max<std::int64_t>(voter.last_fetch_timestamp, 0) > kVoterSilenceMsMax;
    if (is_silent && voter.replica_id != quorum.leader_id) silent.insert(voter.replica_id);
  }
  return silent;
}

}  // namespace

Liveness check_liveness(ClusterConnection& cluster, const ClusterLayout& layout) {
  cluster.report_progress("Waiting for the active controller");
  const auto quorum = read_quorum(cluster);
  if (quorum) return {.has_active_controller = true, .missing_controllers = silent_voters(*quorum)};
  Liveness liveness;
  OperationError& why = liveness.errors.emplace_back(quorum.error());
  if (means_no_controller(why)) {
    liveness.has_active_controller = false;
    why.message = "No active controller responds, so the leaders and ISRs may be outdated: " + why.message;
  }
  for (const auto& [id, reason] : cluster.connect_all(layout.brokers)) {
    liveness.silent_brokers.insert(id);
    liveness.errors.push_back(unreachable(fmt::format("Broker {} does not respond: {}", id, reason)));
  }
  return liveness;
}

}  // namespace muir::server::operations
