// Faults of processes and whole machines.
#include <fmt/format.h>

#include "compat-tests/faults/simulation/clients/response_checks.h"
#include "compat-tests/faults/simulation/faults/fault.h"

namespace muir::simulation {
namespace {

// Returns false if the node may not crash now.
bool crash(Fault& fault, Node& node, bool loses_power) {
  const bool loses_records = loses_power && !fault.cluster.layout.syncs_every_record;
  if (!node.is_running() || !(loses_records ? fault.try_loss(node) : fault.try_crash(node))) return false;
  fault.begin(node.process().name() + (loses_power ? " loses power" : " is killed"));
  if (loses_power) {
    fault.cut_power(node);
  } else {
    node.process().kill();
  }
  return true;
}

// A crash is hardest to recover from while files are being replaced.
void await_change_of_files(Fault& fault, Node& node) {
  const Layout& layout = fault.cluster.layout;
  const auto disk =
      node.machine().disks.at(node.is_broker() ? fault.random.pick(layout.data_disks) : layout.metadata_disk);
  const Time deadline = now() + 3s;
  for (int left = fault.random.between(1, 8); left > 0; --left) disk->truncations_and_renames.wait(deadline);
}

void crash_one(Fault& fault, bool loses_power) {
  Node& node = fault.pick_node();
  if (fault.random.percent(50)) await_change_of_files(fault, node);
  if (!crash(fault, node, loses_power)) return;
  fault.raise(node.holds);
  fault.last();
}

void crash_all(Fault& fault) {
  for (Node& node : fault.cluster.nodes)
    if (crash(fault, node, fault.cluster.layout.syncs_every_record || !node.is_broker())) fault.raise(node.holds);
  fault.last();
}

// Hits the start and the recovery, and lets a process meet the messages for its predecessor.
void crash_repeatedly(Fault& fault) {
  Node& node = fault.pick_node();
  fault.suspend_bounds();
  for (int left = fault.random.between(2, 6); left > 0 && !fault.cluster.is_healing; --left) {
    crash(fault, node, fault.random.percent(50));
    const Duration longest = fault.random.one_of<Duration>({100ms, 500ms, 6s});
    sleep_for(fault.random.between(20ms, longest));
  }
}

void pause_process(Fault& fault) {
  Node& node = fault.pick_node();
  fault.harm(node);
  fault.pause(node.process());
}

// A clean stop has synced everything, so the machine may lose its power afterwards.
void restart(Fault& fault) {
  Node& node = fault.pick_node();
  const bool was_clean = !node.has_crashed;
  if (!node.is_running() || !fault.try_crash(node)) return;
  fault.begin(node.process().name());
  fault.raise(node.holds);
  Process& process = node.process();
  if (fault.random.branch("timeout").percent(25) && !node.stop(now() + fault.random.between(0s, 2s)))
    crash(fault, node, fault.random.percent(50));
  node.stop(kNever);
  const bool is_clean = was_clean && process.wait_for_exit() == 0 && !node.incarnation().may_fail && node.holds == 1;
  if (fault.random.percent(50) && is_clean) {
    fault.begin("it loses power after its stop");
    fault.cut_power(node);
  }
  fault.last();
}

void jump_clock(Fault& fault) {
  Machine& machine = fault.pick_node().machine();
  const Duration most = fault.random.one_of<Duration>({2s, 3min});
  const Duration jump = fault.random.between(-most, most);
  fault.begin(fmt::format("{} by {:.1f} s", machine.name, in_seconds(jump)));
  machine.clock_error += jump;
  has_wrong_clock = true;
  fault.last();
  machine.clock_error -= jump;
}

void withhold_descriptors(Fault& fault) {
  Node& node = fault.pick_node();
  if (!node.is_recovered || !fault.try_crash(node)) return;  // A process that lacks them at its start has to fail.
  DescriptorTable& descriptors = node.process().descriptors;
  const int left = fault.random.between(0, 3);
  fault.begin(fmt::format("{} has {} left", node.process().name(), left));
  fault.suspend_bounds();
  descriptors.withheld = descriptors.limit - descriptors.count() - left;
  fault.last();
  descriptors.withheld = 0;
}

}  // namespace

std::vector<FaultKind> process_faults() {
  return {{"kill", [](Fault& fault) { crash_one(fault, false); }},
          {"power cut", [](Fault& fault) { crash_one(fault, true); }},
          {"crash of all", crash_all},
          {"crash loop", crash_repeatedly},
          {"pause", pause_process},
          {"restart", restart},
          {"clock jump", jump_clock},
          {"few descriptors", withhold_descriptors}};
}

}  // namespace muir::simulation
