// The operations of an operator on a running cluster.
#include <algorithm>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "compat-tests/faults/simulation/checks/availability.h"
#include "compat-tests/faults/simulation/checks/intact_copies.h"
#include "compat-tests/faults/simulation/faults/fault.h"
#include "compat-tests/faults/simulation/faults/unclean_elections.h"
#include "compat-tests/faults/simulation/system/journal.h"
#include "wire/schema/add_raft_voter_request.h"
#include "wire/schema/add_raft_voter_response.h"
#include "wire/schema/alter_partition_reassignments_request.h"
#include "wire/schema/alter_partition_reassignments_response.h"
#include "wire/schema/alter_replica_log_dirs_request.h"
#include "wire/schema/alter_replica_log_dirs_response.h"
#include "wire/schema/elect_leaders_request.h"
#include "wire/schema/elect_leaders_response.h"
#include "wire/schema/remove_raft_voter_request.h"
#include "wire/schema/remove_raft_voter_response.h"

namespace muir::simulation {
namespace {

template <class Response, class Request>
void send_to(const Node& broker, const Request& request) {
  Connection({broker.machine().name, kClientPort}).call<Response>(request, Request::kVersions.max);
}

void roll(Fault& fault) {
  const auto is_whole = [&] { return std::ranges::all_of(fault.cluster.nodes, &Node::is_recovered); };
  for (Node& node : fault.cluster.nodes) {
    wait_until([&] { return fault.cluster.is_healing || is_whole(); });
    if (fault.cluster.is_healing) return;
    fault.begin(node.process().name());
    node.is_recovered = false;
    node.has_crashed = true;
    node.stop(kNever);
  }
}

void elect_preferred_leaders(Fault& fault) {
  fault.begin("all partitions");
  send_to<wire::ElectLeadersResponse>(fault.pick_broker(), wire::ElectLeadersRequest{.topic_partitions = std::nullopt});
}

std::vector<std::int32_t> draw_replicas(Fault& fault) {
  std::vector<std::int32_t> replicas;
  while (replicas.size() < 3) {
    const std::int32_t broker = fault.pick_broker().id().value;
    if (std::ranges::count(replicas, broker) == 0) replicas.push_back(broker);
  }
  return replicas;
}

void reassign(Fault& fault) {
  const server::MetadataImagePtr image = fault.cluster.image;
  wire::AlterPartitionReassignmentsRequest request;
  for (const auto& [id, topic] : image->topics.by_id()) {
    if (topic->name.name == kProbedTopic || fault.random.percent(40)) continue;
    auto& moved = request.topics.emplace_back();
    moved.name = topic->name.name;
    for (const auto& [index, partition] : topic->partitions) {
      const bool cancels = partition->is_reassigning() && fault.random.percent(50);
      moved.partitions.push_back({index.value, cancels ? std::nullopt : std::optional(draw_replicas(fault))});
    }
  }
  fault.begin(fmt::format("{} topics", request.topics.size()));
  send_to<wire::AlterPartitionReassignmentsResponse>(fault.pick_broker(), request);
}

void move_between_disks(Fault& fault) {
  if (fault.cluster.layout.data_disks.size() < 2) return;
  const Node& broker = fault.pick_broker();
  const server::MetadataImagePtr image = fault.cluster.image;
  const std::string target = "/" + fault.random.pick(fault.cluster.layout.data_disks);
  wire::AlterReplicaLogDirsRequest request{.dirs = {{target}}};
  for (const auto& [id, topic] : image->topics.by_id()) {
    auto& moved = request.dirs.front().topics.emplace_back();
    moved.name = topic->name.name;
    for (const auto& [index, partition] : topic->partitions) moved.partitions.push_back(index.value);
  }
  fault.begin(fmt::format("all replicas of {} to {}", broker.machine().name, target));
  send_to<wire::AlterReplicaLogDirsResponse>(broker, request);
}

void remove_voter(const Node& broker, const storage::ReplicaKey& voter) {
  send_to<wire::RemoveRaftVoterResponse>(
      broker, wire::RemoveRaftVoterRequest{broker.cluster_id(), voter.id.value, voter.directory_id});
}

// Returns false if the voters cannot change now.  They change for one reason in a simulation: a request to remove one
// may arrive late, and a quorum of two does not survive the loss of a disk.
bool begin_voter_change(Fault& fault) {
  const Layout& layout = fault.cluster.layout;
  if (!layout.has_dynamic_quorum || layout.controllers < 3 || fault.cluster.has_reverted_voter ||
      std::exchange(fault.cluster.is_changing_voters, true))
    return false;
  fault.suspend_bounds();
  return true;
}

void keep_restoring_voters(Cluster& cluster, Random random) {
  for (;; sleep_for(1s)) {
    for (Node& node : cluster.nodes) {
      const storage::ReplicaKey wanted{node.id(), node.incarnation().directory_id};
      if (!node.is_controller() || !node.is_running() || wanted.directory_id.is_zero() ||
          cluster.voters.is_voter(wanted))
        continue;
      cluster.last_partial_failure = now();
      const Node& broker = cluster.node(NodeId{random.between(1, cluster.layout.brokers)});
      if (const storage::Voter* const former = cluster.voters.find(node.id())) remove_voter(broker, former->key);
      send_to<wire::AddRaftVoterResponse>(
          broker, wire::AddRaftVoterRequest{broker.cluster_id(),
                                            2000,
                                            wanted.id.value,
                                            wanted.directory_id,
                                            {{"CONTROLLER", node.machine().name, kControllerPort}}});
    }
  }
}

void remove_voters(Fault& fault) {
  if (!begin_voter_change(fault)) return;
  for (int left = fault.random.between(1, 2); left > 0; --left) {
    const storage::ReplicaKey voter = fault.random.pick(fault.cluster.voters.by_id()).second.key;
    fault.begin(fault.cluster.layout.host_of(voter.id.value));
    this_process().start_thread([&broker = fault.pick_broker(), voter] { remove_voter(broker, voter); });
  }
  fault.last();
  restore_voters(fault);
}

std::int64_t broker_epoch(const Cluster& cluster, const Node& node) {
  return cluster.image->cluster.broker(node.id())->epoch;
}

// A broker hangs, an empty machine takes its name and id, and the former process wakes up.
void replace_node(Fault& fault) {
  Node& node = fault.pick_broker();
  if (fault.cluster.layout.has_free_faults && IntactCopies(fault.cluster, node).has_last_copy()) return;
  if (!node.is_recovered || (node.is_controller() && !begin_voter_change(fault)) || !fault.try_loss(node)) return;
  Process& former = node.process();
  const std::int64_t former_epoch = broker_epoch(fault.cluster, node);
  const server::MetadataImagePtr before = fault.cluster.image;
  fault.begin(former.name() + " hangs");
  fault.suspend_bounds();  // The address of the name changes.
  former.pause();
  fault.raise(fault.cluster.replaced_processes);
  ++node.holds;
  node.replace_machine();
  if (fault.random.branch("format").percent(50) && node.cluster_id() == kClusterId) {
    node.format_at_start();
  } else {
    node.format(false);
  }
  --node.holds;
  if (node.is_controller()) restore_voters(fault);
  wait_until([&] { return broker_epoch(fault.cluster, node) != former_epoch; }, kNever, 20ms);
  const Duration longest = fault.random.one_of<Duration>({50ms, 500ms, 5s});
  sleep_for(fault.random.between(0ms, longest));
  fault.begin(former.name() + " wakes up");
  former.unpause();
  former.wait_for_exit();
  if (fault.cluster.layout.has_free_faults) return;  // See keep_electing_after_new_disks().
  // A partition that was created while all other brokers were fenced had only the hanging one in its ISR.
  const auto was_never_served = [&](const Uuid& id, PartitionId index, const server::PartitionRegistration& partition) {
    return before->topics.find(id, index) == nullptr && partition.leader_epoch == Epoch{1} && partition.isr.empty() &&
           partition.elr.empty() && std::ranges::count(partition.replicas, node.id()) > 0;
  };
  while (request_unclean_elections(fault, was_never_served)) sleep_for(1s);
}

}  // namespace

void restore_voters(Fault& fault) {
  this_process().start_thread(
      [&cluster = fault.cluster, random = fault.random] { keep_restoring_voters(cluster, random); });
}

std::vector<FaultKind> operations() {
  return {{"rolling restart", roll},
          {"preferred leaders", elect_preferred_leaders},
          {"reassignment", reassign},
          {"move between disks", move_between_disks},
          {"removal of voters", remove_voters},
          {"new machine", replace_node}};
}

}  // namespace muir::simulation
