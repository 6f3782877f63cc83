// Faults of links, connections and name look-ups.
#include <fmt/format.h>

#include "compat-tests/faults/simulation/faults/fault.h"
#include "compat-tests/faults/simulation/system/socket.h"

namespace muir::simulation {
namespace {

// Chooses the links of one node: to one other node or to all machines, in one direction or in both.
std::vector<Link*> pick_links(Fault& fault) {
  Node& node = fault.pick_node();
  const Machine& chosen = fault.pick_other_than(node).machine();
  const bool to_all = fault.random.percent(40);
  const std::string_view direction = fault.random.one_of({"to", "from", "to and from"});
  std::vector<Link*> links;
  for (const Machine& other : network().machines()) {
    if (&other == &node.machine() || (!to_all && &other != &chosen)) continue;
    if (direction != "from") links.push_back(&network().link(node.machine(), other));
    if (direction != "to") links.push_back(&network().link(other, node.machine()));
  }
  fault.begin(fmt::format("{} {} {}", node.machine().name, direction, to_all ? "all" : chosen.name));
  fault.harm(node);
  fault.suspend_bounds();
  return links;
}

template <int Link::* kCount>
void disturb_links(Fault& fault) {
  for (Link* const link : pick_links(fault)) fault.raise(link->*kCount);
  fault.last();
}

void slow_down(Fault& fault, Duration Link::* time, Duration added) {
  const std::vector<Link*> links = pick_links(fault);
  for (Link* const link : links) link->*time += added;
  fault.last();
  for (Link* const link : links) link->*time -= added;
}

// Clients still reach the node.
void isolate(Fault& fault) {
  Node& node = fault.pick_node();
  fault.begin(node.machine().name);
  fault.harm(node);
  for (const Node& other : fault.cluster.nodes) fault.cut(node.machine(), other.machine());
  fault.last();
}

void split(Fault& fault) {
  std::vector<Node*> sides[2];
  for (Node& node : fault.cluster.nodes) sides[fault.random.below(2)].push_back(&node);
  std::string names;
  for (Node* const node : sides[0]) {
    names += node->machine().name + " ";
    for (const Node* const other : sides[1]) fault.cut(node->machine(), other->machine());
  }
  fault.begin(names + "from the other nodes");
  fault.suspend_bounds();
  fault.last();
}

// New connections work, so the node stays healthy.
void break_connections(Fault& fault, void (*harm)(Socket&)) {
  if (now() < fault.cluster.last_fault + fault.cluster.layout.session) fault.suspend_bounds();  // The delays add up.
  const Machine& machine = fault.pick_node().machine();
  const auto share = fault.random.one_of<std::size_t>({30, 100});
  fault.begin(fmt::format("{} % of those of {}", share, machine.name));
  for (const auto& socket : network().sockets_of(machine))
    if (socket->remote() != nullptr && socket->remote() != &machine && fault.random.percent(share)) harm(*socket);
}

void hang_lookups(Fault& fault) {
  Node& node = fault.pick_node();
  fault.begin(node.machine().name);
  fault.raise(node.machine().name_server_outages);
  fault.last();
}

// The first address of a name belongs to a machine where nothing listens.
void add_wrong_address(Fault& fault) {
  const std::string name = fault.pick_node().machine().name;
  const std::uint32_t wrong = this_process().machine().address;
  fault.begin(name);
  network().names[name].insert(network().names[name].begin(), wrong);
  fault.last();
  std::erase(network().names[name], wrong);
}

}  // namespace

std::vector<FaultKind> network_faults() {
  return {
      {"isolation", isolate},
      {"split", split},
      {"cut", disturb_links<&Link::cuts>},
      {"packet loss", disturb_links<&Link::losing_packets>},
      {"new connections hang", disturb_links<&Link::dropping_syns>},
      {"new connections are refused", disturb_links<&Link::refusing>},
      {"delay", [](Fault& fault) { slow_down(fault, &Link::added_delay, fault.random.one_of({50ms, 500ms, 3000ms})); }},
      {"low bandwidth",
       [](Fault& fault) { slow_down(fault, &Link::time_per_byte, fault.random.one_of({100us, 1000us})); }},
      {"half-open connections",
       [](Fault& fault) { break_connections(fault, [](Socket& socket) { socket.abort(ECONNRESET); }); }},
      {"silent connections", [](Fault& fault) { break_connections(fault, [](Socket& socket) { socket.silence(); }); }},
      {"look-ups hang", hang_lookups},
      {"second address", add_wrong_address}};
}

}  // namespace muir::simulation
