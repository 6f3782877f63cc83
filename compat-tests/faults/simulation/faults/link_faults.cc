// Faults of a link.  The fault's cluster is its destination.
#include <fmt/format.h>

#include "compat-tests/faults/simulation/faults/fault.h"
#include "server/metadata/links/link_record.h"
#include "server/metadata/state/internal_topics.h"
#include "wire/codec/java_string.h"

namespace muir::simulation {
namespace {

// A switch is short, so most faults wait for one of its steps.
void aim_at_switch(Fault& fault) {
  if (fault.random.percent(25)) return;
  const auto link = [&] { return server::find_link(*fault.cluster.image, kLinkName); };
  const auto is_over = [&] { return fault.cluster.is_healing || is_promoted_in(link().phase); };
  wait_until([&] { return is_over() || holds_writes_in(link().phase); }, now() + 8s, 5ms);
  const std::int64_t version = link().version + fault.random.between(0, 7);
  wait_until([&] { return is_over() || !holds_writes_in(link().phase) || link().version >= version; }, now() + 8s, 2ms);
  sleep_for(fault.random.between(0ms, 20ms));
}

// Prefers the broker that drives the link.
Node& pick_link_node(Fault& fault) {
  const auto* const topic =
      fault.cluster.image->topics.find(server::StoredTopicView{server::link_topic_name(kLinkName)});
  const NodeId driver = topic == nullptr ? kNoNode : topic->partition(PartitionId{0})->leader;
  return driver != kNoNode && fault.random.percent(60) ? fault.cluster.node(driver) : fault.pick_node();
}

void kill_in_switch(Fault& fault) {
  aim_at_switch(fault);
  Node& node = pick_link_node(fault);
  if (!node.is_running() || !fault.try_crash(node)) return;
  fault.begin(node.process().name());
  node.process().kill();
  fault.raise(node.holds);
  fault.last();
}

void pause_in_switch(Fault& fault) {
  aim_at_switch(fault);
  Node& node = pick_link_node(fault);
  fault.harm(node);
  fault.pause(node.process());
}

// The switch goes on when the node is fenced.
void pause_coordinator(Fault& fault) {
  const auto* const topic = fault.cluster.image->topics.find(server::kOffsetsTopic.view());
  const PartitionId index{
      wire::coordinator_partition(kRestingGroup, static_cast<std::int32_t>(topic->partitions.size()))};
  if (!topic->partition(index)->has_leader()) return;
  Node& node = fault.cluster.node(topic->partition(index)->leader);
  fault.harm(node);
  fault.is_long = true;
  fault.pause(node.process());
}

void pause_proxy(Fault& fault) {
  aim_at_switch(fault);
  fault.pause(fault.random.pick(fault.cluster.link_proxies).process());
}

void restart_proxy(Fault& fault) {
  aim_at_switch(fault);
  LinkProxy& proxy = fault.random.pick(fault.cluster.link_proxies);
  Process& process = proxy.process();
  if (!process.is_running()) return;
  const bool is_killed = fault.random.percent(60);
  fault.begin(process.name() + (is_killed ? " is killed" : " stops"));
  fault.raise(proxy.holds);
  if (is_killed) {
    process.kill();
  } else {
    process.terminate();
  }
  process.wait_for_exit();
  fault.last();
}

// Clients still reach the proxy.
void cut_proxy(Fault& fault) {
  aim_at_switch(fault);
  const Machine& proxy = fault.random.pick(fault.cluster.link_proxies).process().machine();
  const Cluster& side = fault.random.percent(70) ? fault.cluster : *fault.cluster.source;
  fault.begin(fmt::format("{} from each {}", proxy.name, side.layout.name));
  for (const Node& node : side.nodes) fault.cut(proxy, node.machine());
  fault.last();
}

void cut_clusters(Fault& fault) {
  aim_at_switch(fault);
  const auto share = fault.random.one_of<std::size_t>({30, 100});
  fault.begin(fmt::format("{} % of the routes", share));
  for (const Node& here : fault.cluster.nodes) {
    for (const Node& there : fault.cluster.source->nodes)
      if (fault.random.percent(share)) fault.cut(here.machine(), there.machine());
  }
  fault.last();
}

}  // namespace

std::vector<FaultKind> link_faults() {
  return {{"kill in a switch", kill_in_switch},
          {"pause in a switch", pause_in_switch},
          {"pause of a proxy", pause_proxy},
          {"restart of a proxy", restart_proxy},
          {"proxy is cut off", cut_proxy},
          {"cut between the clusters", cut_clusters},
          {"pause of a coordinator", pause_coordinator}};
}

}  // namespace muir::simulation
