#pragma once

#include <cstdint>
#include <map>
#include <utility>

#include "compat-tests/faults/simulation/cluster/cluster.h"

namespace muir::server {
class MetadataQuorum;
class Partition;
struct Services;
}  // namespace muir::server

namespace muir::simulation {

// Looks into a node after each turn of one of its shards, and checks what must always hold.
class Invariants {
 public:
  explicit Invariants(Cluster& cluster) : cluster_(cluster) {}

  // Runs on the shard.  It does not block, and changes nothing in the node.
  void check(Node& node, Incarnation& incarnation);

  const CommittedEnds& committed() const { return committed_; }

 private:
  struct Leadership {
    const Incarnation* leader = nullptr;
    Offset high_watermark{0};
    bool is_empty_copy = false;
  };

  void check_controller(Node& node, const server::MetadataQuorum& quorum);
  void check_voters(const server::MetadataQuorum& quorum, bool is_new_leader);
  void check_image(const server::MetadataImagePtr& image);
  void check_leader(const Incarnation& incarnation, const server::Partition& partition);
  void note_commits_of_all_shards(Incarnation& incarnation, const server::Services& services);
  void note_commit(const server::Partition& partition, Offset high_watermark);
  void check_replica(const Node& node, const server::Partition& partition);

  Cluster& cluster_;
  std::map<Epoch, NodeId> controllers_;
  std::map<Offset, server::MetadataImagePtr> recent_images_;
  std::map<std::pair<TopicPartition, Epoch>, Leadership> leaderships_;
  CommittedEnds& committed_ = cluster_.committed;
  Offset voters_offset_ = kNoOffset;  // Where the newest leader's log has the cluster's voters.
};

}  // namespace muir::simulation
