#include "compat-tests/faults/simulation/undamaged/harmless_faults.h"

#include <algorithm>

#include <fmt/ranges.h>

#include "compat-tests/faults/simulation/system/socket.h"
#include "compat-tests/faults/simulation/undamaged/broker_settings.h"
#include "wire/schema/alter_partition_reassignments_request.h"
#include "wire/schema/alter_partition_reassignments_response.h"
#include "wire/schema/alter_replica_log_dirs_request.h"
#include "wire/schema/alter_replica_log_dirs_response.h"
#include "wire/schema/elect_leaders_request.h"
#include "wire/schema/elect_leaders_response.h"

namespace muir::simulation {
namespace {

constexpr Duration kLoneCutLength = 24s;

Outage& add_outage(Fault& fault, NodeId node) {
  Outage& outage = fault.cluster.outages.emplace_back(Outage{node, now()});
  fault.at_end([&outage] { outage.end = now(); });
  return outage;
}

// The node starts again when the fault ends.
void take_down(Fault& fault, Node& node, bool is_killed) {
  fault.begin(node.process().name() + (is_killed ? " is killed" : " stops"));
  add_outage(fault, node.id()).stops_process = true;
  fault.try_crash(node);
  fault.raise(node.holds);
  if (!is_killed) node.stop(now() + 10s);
  node.process().kill();
}

void kill_node(Fault& fault) {
  Node& node = fault.pick_node();
  const auto disk = node.machine().disks.at(fault.random.pick(fault.cluster.layout.data_disks));
  const Time deadline = now() + 3s;
  for (int left = fault.random.between(-8, 8); left > 0; --left) disk->truncations_and_renames.wait(deadline);
  take_down(fault, node, true);
  fault.last();
}

void kill_brokers(Fault& fault) {
  for (Node& node : fault.cluster.nodes)
    if (node.is_broker()) take_down(fault, node, true);
  sleep_for(fault.random.between(0s, 3s));
}

void restart_node(Fault& fault) {
  take_down(fault, fault.pick_node(), false);
  fault.last();
}

void restart_with_other_file(Fault& fault) {
  Node& node = fault.pick_broker();
  take_down(fault, node, fault.random.percent(30));
  const Settings& file = fault.cluster.layout.own[node.id().value] = draw_cleanup_of_file(fault.random);
  fault.begin(fmt::format("its file has {}", file));
}

void pause_node(Fault& fault) {
  Node& node = fault.pick_node();
  add_outage(fault, node.id()).stops_process = true;
  fault.harm(node);
  fault.pause(node.process());
}

// Clients still reach the node.
void cut_off_node(Fault& fault) {
  Node& node = fault.pick_node();
  fault.begin(node.machine().name);
  add_outage(fault, node.id());
  fault.harm(node);
  for (const Node& other : fault.cluster.nodes) fault.cut(node.machine(), other.machine());
  fault.last();
}

void block_port(Fault& fault, const Machine& machine, std::uint16_t port, bool rejects) {
  PortFilter& filter = network().filters[{machine.address, port}];
  fault.raise(rejects ? filter.rejecting : filter.dropping);
  if (!rejects) return;
  for (const Machine& other : network().machines())
    for (const auto& socket : network().sockets_of(other))
      if (&other != &machine && socket->remote() == &machine && socket->remote_port() == port)
        socket->abort(ECONNRESET);
}

// Most cuts outlast each time-out of a broker.
void keep_blocked(Fault& fault) { fault.random.percent(70) ? sleep_for(fault.random.between(25s, 35s)) : fault.last(); }

void block_everywhere(Fault& fault, std::uint16_t port) {
  const bool rejects = fault.random.percent(50);
  fault.begin(rejects ? "connections are reset and refused" : "packets are dropped");
  add_outage(fault, kNoNode).stops_commits = port == kControllerPort;
  if (port == kControllerPort) fault.suspend_bounds();
  for (const Node& node : fault.cluster.nodes) block_port(fault, node.machine(), port, rejects);
  keep_blocked(fault);
}

void block_followers_of_one(Fault& fault) {
  Node& node = fault.pick_broker();
  fault.begin(node.machine().name);
  add_outage(fault, node.id());
  fault.harm(node);
  block_port(fault, node.machine(), kReplicationPort, fault.random.percent(50));
  keep_blocked(fault);
}

template <class Response, class Request>
void send_once(const Node& broker, const Request& request) {
  Connection({broker.machine().name, kClientPort}).call<Response>(request, Request::kVersions.max);
}

// Returns copies, because the image changes while a fault waits.
std::vector<server::TopicImage> tables_of(const Cluster& cluster) {
  std::vector<server::TopicImage> tables;
  for (const auto* const topic : server::topics_with_prefix(*cluster.image, kTablePrefix)) tables.push_back(*topic);
  return tables;
}

void assign_replicas(Fault& fault, const std::string& topic, const std::optional<std::vector<std::int32_t>>& replicas) {
  fault.begin(replicas ? fmt::format("{} to {}", topic, *replicas) : topic + " is cancelled");
  wire::AlterPartitionReassignmentsRequest request;
  request.topics.push_back({.name = topic, .partitions = {{0, replicas}}});
  send_once<wire::AlterPartitionReassignmentsResponse>(fault.pick_broker(), request);
}

std::vector<std::int32_t> add_brokers(Fault& fault, std::vector<std::int32_t> replicas) {
  for (const auto count = fault.random.one_of<std::size_t>({1, 2, 2, 2, 3, 3}); replicas.size() < count;) {
    const std::int32_t broker = fault.pick_broker().id().value;
    if (std::ranges::count(replicas, broker) == 0) replicas.push_back(broker);
  }
  return replicas;
}

void reassign_tables(Fault& fault) {
  for (const server::TopicImage& table : tables_of(fault.cluster)) {
    const bool cancels = table.partition(PartitionId{0})->is_reassigning() && fault.random.percent(50);
    if (fault.random.percent(70))
      assign_replicas(fault, table.name.name, cancels ? std::nullopt : std::optional(add_brokers(fault, {})));
  }
}

bool throttle_topic(Connection& broker, const std::string& topic, const char* replicas) {
  return alter_settings(
      broker, {server::ConfigResourceType::TOPIC, topic},
      {{"leader.replication.throttled.replicas", replicas}, {"follower.replication.throttled.replicas", replicas}});
}

bool has_records_of(const Node& node, const std::string& topic) {
  const auto is_segment = [](const auto& file) {
    return file.first.ends_with(".log") && !file.second->contents.cached().empty();
  };
  return std::ranges::any_of(node.machine().disks, [&](const auto& disk) {
    const InodePtr directory = disk.second->find(topic + "-0");
    return directory && std::ranges::any_of(directory->entries, is_segment);
  });
}

// The new broker restarts while it copies, or soon after it has got all records.
void move_and_restart(Fault& fault) {
  const std::vector<server::TopicImage> tables = tables_of(fault.cluster);
  if (tables.empty()) return;
  const server::TopicImage& table = fault.random.pick(tables);
  const std::string& name = table.name.name;
  Node* target = &fault.pick_broker();
  for (Node& node : fault.cluster.nodes)
    if (node.is_broker() && !server::contains(table.partition(PartitionId{0})->replicas, node.id())) target = &node;
  Connection broker({target->machine().name, kClientPort});
  const bool is_throttled = fault.random.percent(50) && throttle_topic(broker, name, "*");
  if (fault.random.percent(60)) alter_settings(broker, {server::ConfigResourceType::TOPIC, name}, {{"segment.ms", ""}});
  assign_replicas(fault, name, add_brokers(fault, {target->id().value}));
  wait_until([&] { return has_records_of(*target, name); }, now() + 8s, 20ms);
  sleep_for(fault.random.between(0s, is_throttled ? 2s : 8s));
  take_down(fault, *target, fault.random.percent(is_throttled ? 40 : 90));
}

void move_to_disk(Fault& fault) {
  if (fault.cluster.layout.data_disks.size() < 2) return;
  Node& broker = fault.pick_broker();
  const server::MetadataImagePtr image = fault.cluster.image;
  const std::string target = "/" + fault.random.pick(fault.cluster.layout.data_disks);
  wire::AlterReplicaLogDirsRequest request{.dirs = {{target}}};
  for (const auto& [id, topic] : image->topics.by_id())
    request.dirs.front().topics.push_back({.name = topic->name.name, .partitions = {0}});
  fault.begin(fmt::format("{} to {}", broker.machine().name, target));
  send_once<wire::AlterReplicaLogDirsResponse>(broker, request);
  if (fault.random.percent(60)) return;
  sleep_for(fault.random.between(0s, 1s));
  take_down(fault, broker, fault.random.percent(50));
}

void elect_preferred(Fault& fault) {
  const std::vector<server::TopicImage> tables = tables_of(fault.cluster);
  wire::ElectLeadersRequest request;
  for (const server::TopicImage& table : tables) request.topic_partitions->push_back({table.name.name, {0}});
  fault.begin("all tables");
  send_once<wire::ElectLeadersResponse>(fault.pick_broker(), request);
}

const std::vector<FaultKind> kShortFaults = {{"kill", kill_node},
                                             {"kill", kill_node},
                                             {"kill of all brokers", kill_brokers},
                                             {"restart", restart_node},
                                             {"other file", restart_with_other_file},
                                             {"pause", pause_node},
                                             {"isolation", cut_off_node},
                                             {"reassignment", reassign_tables},
                                             {"move and restart", move_and_restart},
                                             {"move and restart", move_and_restart},
                                             {"move between disks", move_to_disk},
                                             {"preferred leaders", elect_preferred}};

// A seed has at most two of these, so that its applications still get work done.
const std::vector<FaultKind> kPortFaults = {
    {"no replication", [](Fault& fault) { block_everywhere(fault, kReplicationPort); }},
    {"no replication", [](Fault& fault) { block_everywhere(fault, kReplicationPort); }},
    {"no controllers", [](Fault& fault) { block_everywhere(fault, kControllerPort); }},
    {"no clients", [](Fault& fault) { block_everywhere(fault, kClientPort); }},
    {"no followers of one broker", block_followers_of_one}};

}  // namespace

Schedule draw_harmless_faults(Random random) {
  const bool begins_with_cut = random.branch("first cut").percent(20);
  std::vector<FaultKind> kinds;
  for (int left = random.between(2, 6); left > 0; --left) kinds.push_back(random.pick(kShortFaults));
  Schedule schedule{.length = random.between(35s, 50s), .has_short_faults = random.percent(50)};
  const auto add = [&](Duration after, const FaultKind& kind) {
    schedule.entries.push_back({static_cast<int>(schedule.entries.size()) + 1, after, kind, Random(random.next())});
  };
  const Duration gap_max = random.one_of({6s, 12s, 12s, 30s});
  for (Duration after = random.between(0s, 6s); after < schedule.length; after += random.between(0s, gap_max))
    add(after, random.pick(kinds));
  for (int left = random.one_of({0, 0, 0, 1, 1, 2}); left > 0; --left) {
    const FaultKind& kind = random.pick(kPortFaults);
    add(random.between(0s, schedule.length - 15s), kind);
  }
  if (!begins_with_cut) return schedule;
  // Other faults would change the leaders, and excuse what they lose.
  for (Schedule::Entry& entry : schedule.entries) entry.after += kLoneCutLength;
  schedule.length += kLoneCutLength / 2;
  add(0s, kPortFaults.front());
  return schedule;
}

void remove_throttles(Cluster& cluster, Random random) {
  ClusterClient client(cluster.broker_addresses(), random);
  for (const server::TopicImage& table : tables_of(cluster)) {
    client.insist("remove a throttle", [&] {
      return !server::has_topic_setting(*cluster.image, table.name.name, "leader.replication.throttled.replicas",
                                        "*") ||
             throttle_topic(client.any_broker(), table.name.name, "");
    });
  }
}

}  // namespace muir::simulation
