#include "compat-tests/faults/simulation/faults/unclean_elections.h"

#include <fmt/format.h>

#include "compat-tests/faults/simulation/clients/connection.h"
#include "wire/schema/elect_leaders_request.h"
#include "wire/schema/elect_leaders_response.h"

namespace muir::simulation {

bool request_unclean_elections(Fault& fault, const PartitionFilter& is_wanted) {
  const server::MetadataImagePtr image = fault.cluster.image;
  wire::ElectLeadersRequest request{.election_type = 1};
  for (const auto& [id, topic] : image->topics.by_id()) {
    std::vector<std::int32_t> leaderless;
    for (const auto& [index, partition] : topic->partitions)
      if (!partition->has_leader() && is_wanted(id, index, *partition)) leaderless.push_back(index.value);
    if (!leaderless.empty()) request.topic_partitions->push_back({topic->name.name, leaderless});
  }
  if (request.topic_partitions->empty()) return false;
  fault.begin(fmt::format("unclean election in {} topics", request.topic_partitions->size()));
  Connection({fault.pick_broker().machine().name, kClientPort}).call<wire::ElectLeadersResponse>(request, 2, 10s);
  return true;
}

void keep_electing_after_new_disks(Cluster& cluster, Random random) {
  constexpr int kQuietSeconds = 15;  // Longer than a session, and than the pauses before new connections.
  Fault fault(cluster, random, "the operator");
  const auto is_back = [&cluster](Node& node) {
    return node.is_running() && (!node.is_broker() || cluster.image->cluster.is_active(node.id()));
  };
  const auto has_no_candidate = [](const Uuid& /*id*/, PartitionId /*index*/,
                                   const server::PartitionRegistration& partition) {
    return partition.isr.empty() && partition.elr.empty() && partition.last_known_elr.empty();
  };
  for (int seconds = 0;; sleep_for(1s)) {
    seconds = std::ranges::all_of(cluster.nodes, is_back) ? seconds + 1 : 0;
    if (seconds > kQuietSeconds) request_unclean_elections(fault, has_no_candidate);
  }
}

}  // namespace muir::simulation
