// Losses of one broker that the other replicas have to make up for.
#include <algorithm>

#include <fmt/format.h>

#include "compat-tests/faults/simulation/clients/response_checks.h"
#include "compat-tests/faults/simulation/faults/fault.h"

namespace muir::simulation {
namespace {

using FileChoice = bool (*)(const Fault&, const std::string& path);

bool is_derived_file(const Fault& /*fault*/, const std::string& path) {
  return path.ends_with("index") || path.ends_with(".snapshot") || path.ends_with("/leader-epoch-checkpoint");
}

bool is_segment_or_metadata(const Fault& fault, const std::string& path) {
  return path.ends_with("/partition.metadata") || (path.ends_with(".log") && !fault.cluster.layout.store);
}

void remove_some_files(Fault& fault, Node& node, FileChoice is_chosen) {
  const auto disk = node.machine().disks.at(fault.random.pick(fault.cluster.layout.data_disks));
  for (const auto& [path, file] : disk->files()) {
    if (path.starts_with("__cluster_metadata") || !is_chosen(fault, path) || !fault.random.percent(20)) continue;
    fault.begin(path);
    disk->remove(path, false);
    has_damaged_records = true;
  }
}

template <FileChoice kIsChosen>
void lose_files(Fault& fault) {
  Node& node = fault.pick_broker();
  if (!node.is_recovered || !fault.cluster.damaged_files.empty() || !fault.try_loss(node)) return;
  fault.begin(node.process().name());
  fault.raise(node.holds);
  if (fault.random.percent(50)) node.stop(kNever);
  node.process().kill();
  remove_some_files(fault, node, kIsChosen);
}

// No replica is known to be complete afterwards, and the last leader may have lost its end.
void cut_power_in_outage(Fault& fault) {
  if (!fault.cluster.is_undisturbed()) return;
  Node& node = fault.pick_broker();
  // Without a controller the others would exit after initial.broker.registration.timeout.ms.
  if (node.is_controller() && fault.cluster.voters.ids().size() == 1) return;
  fault.begin(fmt::format("{} loses power, and the other brokers are killed", node.machine().name));
  for (Node& one : fault.cluster.nodes)
    if (one.is_broker() && fault.try_crash(one)) one.process().kill();
  node.may_lack_records = true;
  node.cut_power();
  // It returns last, because the election waits for a stopped broker only if a log is known to be short.
  fault.raise(node.holds);
  wait_until([&] { return fault.cluster.is_healing; }, kNever);
  sleep_for(30s);
}

}  // namespace

std::vector<FaultKind> file_losses() {
  return {{"lost derived files", lose_files<is_derived_file>},
          {"lost segments", lose_files<is_segment_or_metadata>},
          {"power cut in an outage", cut_power_in_outage}};
}

}  // namespace muir::simulation
