#include "compat-tests/faults/simulation/faults/fault.h"

#include <algorithm>

#include <fmt/format.h>

#include "compat-tests/faults/simulation/checks/intact_copies.h"
#include "compat-tests/faults/simulation/system/journal.h"
#include "compat-tests/faults/simulation/system/network.h"

namespace muir::simulation {

Fault::~Fault() {
  for (; !undos_.empty(); undos_.pop_back()) undos_.back()();
  if (has_begun_) note_in_timeline(title_ + " ends");
}

Node& Fault::pick_node() {
  Node& any = random.pick(cluster.nodes);
  return random.percent(is_long ? 50 : 25) ? cluster.node(cluster.active_controller) : any;
}

Node& Fault::pick_broker() { return cluster.node(NodeId{random.between(1, cluster.layout.brokers)}); }

Node& Fault::pick_other_than(const Node& node) {
  const int count = cluster.layout.nodes;
  return cluster.node(NodeId{(node.id().value + random.between(0, count - 2)) % count + 1});
}

void Fault::begin(std::string_view details) {
  has_begun_ = true;
  cluster.last_fault = now();
  note_in_timeline(fmt::format("{}: {}", title_, details));
}

void Fault::last() {
  const Duration longest = random.one_of<Duration>({200ms, 3s, 8s, 15s, 40s}) / (is_short ? 4 : 1);
  wait_until([this] { return cluster.is_healing; }, now() + (is_long ? 21s : random.between(longest / 4, longest)),
             longest / 40);
}

void Fault::pause(Process& process) {
  begin(process.name());
  process.pause();
  last();
  process.unpause();
}

void Fault::cut(const Machine& one, const Machine& other) {
  if (&one == &other) return;
  raise(network().link(one, other).cuts);
  raise(network().link(other, one).cuts);
}

void Fault::raise(int& count) {
  ++count;
  at_end([&count] { --count; });
}

void Fault::harm(Node& node) {
  raise(node.harms);
  node.is_recovered = false;
  at_end([this] { cluster.last_fault = now(); });
}

void Fault::suspend_bounds() {
  raise(cluster.partial_failures);
  at_end([this] { cluster.last_partial_failure = now(); });
}

bool Fault::try_crash(Node& node) {
  const auto lacks_records = [&node](const Node& other) { return &other != &node && other.may_lack_records; };
  if (!cluster.layout.has_free_faults && node.is_broker() && std::ranges::any_of(cluster.nodes, lacks_records))
    return false;
  node.has_crashed = node.is_broker();
  harm(node);
  return true;
}

void Fault::cut_power(Node& node) {
  std::optional<IntactCopies> copies;
  if (cluster.layout.has_free_faults) copies.emplace(cluster, node).may_lose_tail = cluster.replaced_processes == 0;
  node.cut_power();
  if (copies) copies->restore_last_copies();
}

void Fault::end_process(Node& node) {
  const std::string_view way = random.one_of({"stops", "stops", "is killed", "loses power"});
  begin(fmt::format("{} {}", node.process().name(), way));
  if (way == "stops") node.stop(now() + 10s);
  if (way == "loses power") cut_power(node);
  node.process().kill();
}

bool Fault::try_loss(Node& node) {
  const auto has_crashed = [&node](const Node& other) { return &other != &node && other.has_crashed; };
  if (!cluster.layout.has_free_faults && node.is_broker() && std::ranges::any_of(cluster.nodes, has_crashed))
    return false;
  node.may_lack_records = node.is_broker();
  return try_crash(node);
}

}  // namespace muir::simulation
