// Faults that only tiered seeds have.
#include "compat-tests/faults/simulation/cluster/tiered_store.h"
#include "compat-tests/faults/simulation/faults/fault.h"

namespace muir::simulation {
namespace {

// No node is harmed, so all time bounds stay in force.
template <int DiskFaults::*... kCounts>
void disturb_store(Fault& fault) {
  fault.begin("for all brokers");
  (fault.raise(fault.cluster.layout.store->faults.*kCounts), ...);
  fault.last();
}

void stop_and_hold(Fault& fault, Node& node) {
  fault.begin(node.process().name() + " stops");
  ++node.holds;
  if (node.is_running()) node.stop(kNever);
}

// The two replicas lead in turn, and each uploads records that the other lacks.
void diverge(Fault& fault) {
  const server::MetadataImagePtr image = fault.cluster.image;
  const auto& partition = *image->topics.find(server::StoredTopicView(kUncleanTopic))->partition(PartitionId{0});
  if (partition.isr.size() != 2 || !partition.has_leader()) return;
  Node& leader = fault.cluster.node(partition.leader);
  Node& follower = fault.cluster.node(partition.isr[partition.isr[0] == partition.leader ? 1 : 0]);
  if (leader.may_lack_records || follower.may_lack_records || !fault.try_crash(leader) || !fault.try_crash(follower))
    return;
  stop_and_hold(fault, follower);
  sleep_for(fault.random.between(1s, 10s));
  stop_and_hold(fault, leader);
  --follower.holds;
  sleep_for(fault.random.between(3s, 15s));
  --leader.holds;
}

}  // namespace

std::vector<FaultKind> tiering_faults() {
  return {{"slow store", disturb_store<&DiskFaults::slow>},
          {"store hangs", disturb_store<&DiskFaults::hanging_writes, &DiskFaults::hanging_reads>},
          {"store fails", disturb_store<&DiskFaults::failing>},
          {"full store", disturb_store<&DiskFaults::full>},
          {"store confirms late", disturb_store<&DiskFaults::hanging_syncs>},
          {"store writes after a time-out", disturb_store<&DiskFaults::late_renames>},
          {"diverging replicas", diverge},
          {"diverging replicas", diverge}};
}

}  // namespace muir::simulation
