#pragma once

#include <deque>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "compat-tests/faults/simulation/cluster/link_proxy.h"
#include "compat-tests/faults/simulation/cluster/node.h"
#include "server/metadata/image/metadata_image.h"
#include "storage/raft/voter_set.h"

namespace muir::simulation {

// The highest high watermark that any leader of a partition has had.
struct CommittedEnd {
  Offset offset{0};
  std::optional<Epoch> epoch_of_last_record;
  std::int32_t partition_epoch = 0;  // That leader's, at that time.
  bool was_compacted = false;
  Offset log_start{0};  // The highest of any leader.  Replicas may differ below it.
};

using TopicPartition = std::pair<Uuid, PartitionId>;
using CommittedEnds = std::map<TopicPartition, CommittedEnd>;

// One replica, as its broker has it after a turn of its shard.
struct ReplicaState {
  NodeId broker;
  TopicPartition partition;
  std::int32_t partition_epoch = 0;
  Offset start{0};
  Offset high_watermark{0};
  Offset end{0};
};

// A time in which a node or a kind of link does not work.
struct Outage {
  NodeId node = kNoNode;  // kNoNode if links are cut everywhere.
  Time begin{};
  Time end = kNever;
  bool stops_commits = false;  // The controllers do not reach each other.
  bool stops_process = false;  // Otherwise the node stays up.
};

// The nodes of one cluster, and the newest state that any of them knows to be committed.
class Cluster {
 public:
  explicit Cluster(Layout drawn) : layout(std::move(drawn)) {}

  // Formats and starts all nodes, and the proxy.  `check` runs after each turn of each shard.
  void start(const Random& random, const Node::TurnCheck& check);
  // Stops all processes for good.  It is a violation if one does not end.
  void stop();

  // Waits until all nodes run, vote and are in sync.  It is a violation if that takes too long.
  void wait_until_whole();
  // Returns whether they do so now, and no fault is in effect.
  bool is_undisturbed();
  // Marks the nodes as recovered that have no fault and are in sync.
  void note_recoveries();

  Node& node(NodeId id) { return nodes[static_cast<std::size_t>(id.value - 1)]; }
  std::vector<server::NodeAddress> broker_addresses(std::uint16_t port = kClientPort) const;
  std::vector<server::NodeAddress> bootstrap_of_applications() const;

  Layout layout;
  std::deque<Node> nodes;

  // Only the destination of a link has these.
  Cluster* source = nullptr;
  std::deque<LinkProxy> link_proxies;

  // The invariants keep these up to date.
  server::MetadataImagePtr image = std::make_shared<server::MetadataImage>();
  storage::VoterSet voters;  // As the newest leader knows them.
  bool are_voters_committed = false;
  NodeId active_controller = kNoNode;
  CommittedEnds committed;
  std::map<TopicPartition, Epoch> first_binding_epochs;  // A link may discard what earlier leaders have committed.
  bool has_lost_data = false;                            // No invariant applies any more.
  WaitQueue leader_changes;                              // Woken for each new image and each new active controller.
  std::function<void(const ReplicaState&)> on_replica;   // Called if a replica may have changed.

  // The state of faults.
  std::deque<Outage> outages;  // Only in the seeds without damage.
  int partial_failures = 0;    // Faults that leave a node half working, so that no bound is promised.
  Time last_partial_failure = -1h;
  Time last_fault = -1h;       // When one began or ended.
  int replaced_processes = 0;  // When such a leader wakes up, it commits what its followers had fetched.
  bool is_changing_voters = false;
  bool has_reverted_voter = false;  // It has lost metadata, so the voters must not change.
  bool is_healing = false;
  std::vector<InodePtr> damaged_files;
  std::set<std::string> partitions_with_damaged_epochs;   // No checksum covers the epoch of a batch.
  std::optional<std::pair<Offset, Epoch>> flipped_epoch;  // With the base offset of its batch.

 private:
  void start_proxy();
  // Returns what a node still lacks, or nothing.
  std::optional<std::string> shortcoming(Node& node) const;

  Process* proxy_ = nullptr;
};

// Polls until the condition holds, and returns false at the deadline.
bool wait_until(const std::function<bool()>& condition, Time deadline = kNever, Duration interval = 100ms);

}  // namespace muir::simulation
