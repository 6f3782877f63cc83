#pragma once

#include <array>
#include <cstdint>

#include "compat-tests/faults/simulation/cluster/cluster.h"

namespace muir::simulation {

inline constexpr const char* kProbedTopic = "probed";

const server::PartitionRegistration& probed_partition(const Cluster& cluster, std::int32_t partition);

// Checks that `next`, which follows the cluster's image, fences no healthy broker.
void check_fencing(Cluster& cluster, const server::MetadataImage& next);

// Checks that a healthy node soon shows its clients the metadata that it has read, whatever the other nodes do.
[[noreturn]] void keep_checking_publication(Node& node);

// Checks that a partition acknowledges records within its bound, while most of its replicas and most controllers are
// healthy.  It takes the leaders from the committed metadata, so that no client's time-out counts as a pause.
class AvailabilityProbe {
 public:
  explicit AvailabilityProbe(Cluster& cluster) : cluster_(cluster) {}

  // Creates its topic, and starts threads in the calling process.
  void start(Random random);

  // Cuts the link between two nodes of a whole cluster.  Each partition has to acknowledge meanwhile.
  void check_during_cut(Random random);

 private:
  static constexpr std::int32_t kPartitions = 2;

  void probe(std::int32_t partition, NodeId broker);
  void judge(std::int32_t partition);

  Cluster& cluster_;
  std::array<Time, kPartitions> waiting_since_{};
};

}  // namespace muir::simulation
