#include "server/kraft/controller/partitions/assignment.h"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

namespace muir::server {
namespace {

using wire::ErrorCode;

ApiError invalid_assignment(std::string message) { return {ErrorCode::INVALID_REPLICA_ASSIGNMENT, std::move(message)}; }

}  // namespace

std::optional<ApiError> problem_with_assignment(const ClusterImage& cluster, const std::vector<std::int32_t>& brokers,
                                                std::optional<std::size_t> replication_factor) {
  if (brokers.empty()) return invalid_assignment("The manual partition assignment includes an empty replica list.");
  auto sorted = brokers;
  std::sort(sorted.begin(), sorted.end());
  std::optional<std::int32_t> previous;
  for (const auto id : sorted) {
    const BrokerRegistration* broker = cluster.broker(NodeId{id});
    if (broker == nullptr) {
      return invalid_assignment(
          fmt::format("The manual partition assignment includes broker {}, but no such broker is registered.", id));
    }
    if (!broker->has_uncordoned_dirs()) {
      return invalid_assignment(fmt::format(
          "The manual partition assignment includes broker {}, but all its log directories are cordoned.", id));
    }
    if (id == previous)
      return invalid_assignment(
          fmt::format("The manual partition assignment includes the broker {} more than once.", id));
    previous = id;
  }
  if (replication_factor && sorted.size() != *replication_factor) {
    return invalid_assignment(
        fmt::format("The manual partition assignment includes a partition with {} replica(s), but this is "
                    "not consistent with previous partitions, which have {} replica(s).",
                    sorted.size(), *replication_factor));
  }
  return std::nullopt;
}

std::optional<PartitionRegistration> new_partition(const DecideContext& context, Replicas replicas) {
  PartitionRegistration partition;
  partition.replicas = std::move(replicas);
  for (const auto id : partition.replicas) {
    partition.directories.push_back(context.default_dir(id));
    if (context.image().cluster.is_active(id)) partition.isr.push_back(id);
  }
  if (partition.isr.empty()) return std::nullopt;
  partition.leader = partition.isr.front();
  return partition;
}

}  // namespace muir::server
