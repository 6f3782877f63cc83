#pragma once

#include <cstdint>
#include <optional>
#include <set>
#include <span>
#include <string>

#include "server/client/balancer/cluster_state.h"

namespace muir::server::balancer {

// Sets and removes the replication throttles (KIP-73) of the balancer's moves.  Each value carries a mark, so that any
// later run can remove it and no run changes a value of an operator: docs/operate/balancing.md.
// Owner: one Executor.
class Throttles {
 public:
  explicit Throttles(ClusterConnection& cluster) : cluster_(cluster) {}

  // Throttles the copying of `moves`.  Returns the brokers that keep a rate which an operator has set.
  OperationResult<std::set<BrokerId>> set(std::span<const Move> moves, const operations::ClusterLayout& layout,
                                          std::int64_t bytes_per_second);

  // Removes the marked replicas of `topics`, except those of running reassignments.  Returns the partitions of these.
  OperationResult<std::set<PartitionKey>> remove_replicas(const std::set<std::string>& topics);

  // Changes the marked rates of all running brokers; nullopt removes them.
  OperationResult<> replace_rates(std::optional<std::int64_t> bytes_per_second);

 private:
  OperationResult<> set_replicas(std::span<const Move> moves);

  ClusterConnection& cluster_;
  // The brokers and keys of the rates that this object has set.  A broker may not show such a rate yet.
  std::set<std::pair<BrokerId, std::string>> own_rates_;
};

}  // namespace muir::server::balancer
