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

}  // namespace muir::simulation
