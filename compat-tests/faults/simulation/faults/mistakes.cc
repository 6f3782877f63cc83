// Mistakes and emergency measures of an operator, for the seeds with free faults.
#include <algorithm>

#include <fmt/format.h>

#include "compat-tests/faults/simulation/checks/intact_copies.h"
#include "compat-tests/faults/simulation/clients/response_checks.h"
#include "compat-tests/faults/simulation/faults/fault.h"
#include "compat-tests/faults/simulation/system/journal.h"
#include "compat-tests/faults/simulation/system/network.h"
#include "server/cli/commands/recover_quorum.h"
#include "server/process/node/run_broker.h"

namespace muir::simulation {
namespace {

// Waits for the condition, and checks it as soon as the metadata has changed.
void watch_metadata(Fault& fault, const std::function<bool()>& condition) {
  const Time deadline = now() + fault.random.between(3s, 20s);
  while (!condition() && now() < deadline && !fault.cluster.is_healing)
    fault.cluster.leader_changes.wait(now() + 500ms);
}

// A leader's settings and clock decide about retention, so the mistake ends before the node leads.
void start_with_wrong_settings(Fault& fault) {
  Node& node = fault.pick_broker();
  Cluster& cluster = fault.cluster;
  const auto leads = [&] {
    for (const auto& [id, topic] : cluster.image->topics.by_id())
      for (const auto& [index, partition] : topic->partitions)
        if (partition->leader == node.id()) return true;
    return cluster.active_controller == node.id();
  };
  fault.harm(node);
  ++node.holds;
  fault.end_process(node);
  watch_metadata(fault, std::not_fn(leads));
  --node.holds;
  if (leads()) return;
  const auto [key, value] = fault.random.one_of<std::pair<std::string, std::string>>({{"log.retention.ms", "1"},
                                                                                      {"log.retention.bytes", "1"},
                                                                                      {"log.cleanup.policy", "compact"},
                                                                                      {"log.retention.hours", "1"}});
  const Duration clock_error = key == "log.retention.hours" ? 5h : 0h;
  fault.begin(fmt::format("{}={}, and the clock is {} h ahead", key, value, clock_error / 1h));
  node.wrong_settings = {{key, value},
                         {"log.roll.ms", "500"},
                         {"log.initial.task.delay.ms", "0"},
                         {"log.retention.check.interval.ms", "300"},
                         {"log.cleaner.backoff.ms", "300"}};
  Machine& machine = node.machine();
  machine.clock_error += clock_error;
  has_wrong_clock |= clock_error != 0h;
  watch_metadata(fault, leads);
  node.process().kill();
  node.wrong_settings.clear();
  machine.clock_error -= clock_error;
}

// Starts a copy of a node on another machine.  It may take the id only from a node that has failed.
void start_clone(Fault& fault) {
  Cluster& cluster = fault.cluster;
  Node& node = fault.pick_node();
  if (node.is_controller() && (!node.is_recovered || cluster.partial_failures > 0 || cluster.is_changing_voters))
    return;
  // A start would wait for the store.
  if (node.is_controller() && cluster.layout.store && cluster.layout.store->faults.hanging_writes > 0) return;
  Machine& machine = network().add_machine(fmt::format("clone-{}", network().machines().size()));
  for (const auto& [name, root] : back_up(cluster, node))
    (machine.disks[name] = std::make_shared<Disk>())->restore(*root);
  for (const auto& [name, disk] : node.machine().disks) machine.disks.try_emplace(name, disk);
  Settings settings = cluster.layout.settings_of(node.id().value);
  std::string& listeners = settings["listeners"];
  for (std::size_t at = 0; (at = listeners.find(node.machine().name)) != std::string::npos;)
    listeners.replace(at, node.machine().name.size(), machine.name);
  server::BrokerArguments arguments;
  arguments.source.file = write_settings(machine, settings);
  const bool was_undisturbed = cluster.is_undisturbed();
  fault.begin(fmt::format("{} of {}", machine.name, node.machine().name));
  const Time began = now();
  Process& clone = Process::start(machine, machine.name, [arguments] { return server::run_broker(arguments); });
  if (node.is_controller()) {
    // It is an old disk of that voter if it cannot reach the original.
    if (!wait_until([&] { return !clone.is_running() || began < cluster.last_fault; }, now() + 5s, 1ms))
      violation("a copy of a voter runs", machine.name);
    return clone.kill();
  }
  const auto has_the_id = [&] {
    const auto* const broker = cluster.image->cluster.broker(node.id());
    return broker != nullptr && broker->listener("PLAINTEXT") != nullptr &&
           broker->listener("PLAINTEXT")->host == machine.name;
  };
  const auto is_contested = [&] {
    if (!was_undisturbed || began < cluster.last_fault) node.incarnation().may_fail = true;
    return has_the_id();
  };
  watch_metadata(fault, is_contested);
  if (is_contested() && !node.incarnation().may_fail) violation("a clone has replaced a healthy node", machine.name);
  if (node.incarnation().may_fail) fault.suspend_bounds();
  clone.kill();
}

// All controllers but one lose their metadata for good.  The operator follows docs/operate/recovery.md.
void recover_lost_quorum(Fault& fault) {
  Cluster& cluster = fault.cluster;
  const Layout& layout = cluster.layout;
  Node& survivor = cluster.node(NodeId{layout.nodes - fault.random.between(0, layout.controllers - 1)});
  if (!layout.has_dynamic_quorum || cluster.is_changing_voters || cluster.has_reverted_voter || survivor.harms > 0)
    return;
  if (last_metadata_of(cluster, survivor) < std::pair(cluster.image->last_epoch, cluster.image->last_offset)) return;
  cluster.is_changing_voters = true;
  fault.begin("on " + survivor.machine().name);
  fault.suspend_bounds();
  for (Node& node : cluster.nodes) {
    fault.harm(node);
    fault.raise(node.holds);
    node.process().kill();
    Disk& disk = *node.machine().disks.at(layout.metadata_disk);
    disk.restore(*disk.find(""));
    if (node.is_controller() && &node != &survivor) disk.find("")->entries.erase(kMetadataDirectory);
  }
  for (bool has_recovered = false; !has_recovered; sleep_for(1s)) {
    server::RecoverQuorumArguments arguments{.execute = true};
    arguments.source.file = write_settings(survivor.machine(), layout.settings_of(survivor.id().value));
    has_recovered = Process::start(survivor.machine(), "recover-quorum", [&] {
                      return server::recover_quorum(arguments);
                    }).wait_for_exit() == 0;
  }
  restore_voters(fault);
}

}  // namespace

std::vector<FaultKind> mistakes() {
  return {{"wrong settings", start_with_wrong_settings},
          {"clone", start_clone},
          {"recovery of the quorum", recover_lost_quorum}};
}

}  // namespace muir::simulation
