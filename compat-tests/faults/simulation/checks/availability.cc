#include "compat-tests/faults/simulation/checks/availability.h"

#include <algorithm>

#include <fmt/format.h>

#include "compat-tests/faults/simulation/clients/records.h"
#include "compat-tests/faults/simulation/faults/fault.h"
#include "compat-tests/faults/simulation/system/journal.h"
#include "compat-tests/faults/simulation/system/network.h"

namespace muir::simulation {
namespace {

constexpr Duration kProbeInterval = 500ms;
constexpr Duration kPublicationMax = 2500ms;
// The time to elect another controller, which begins all sessions again, and for a follower to find the new leader.
constexpr Duration kFailoverGrace = 8s;

bool was_healthy_since(const Node& node, Time time) {
  return node.harms == 0 && node.is_recovered && node.last_harm < time;
}

bool had_working_quorum_since(const Cluster& cluster, Time time) {
  const auto healthy = std::ranges::count_if(
      cluster.nodes, [&](const Node& node) { return node.is_controller() && was_healthy_since(node, time); });
  return cluster.partial_failures == 0 && cluster.last_partial_failure < time &&
         network().last_unknown_address < time && 2 * healthy > cluster.layout.controllers;
}

}  // namespace

void check_fencing(Cluster& cluster, const server::MetadataImage& next) {
  const Time since = now() - cluster.layout.session - kFailoverGrace;
  for (const auto& [id, broker] : next.cluster.brokers()) {
    const server::BrokerRegistration* const before = cluster.image->cluster.broker(id);
    if (before == nullptr || before->is_fenced || !broker->is_fenced) continue;
    Node& node = cluster.node(id);
    if (was_healthy_since(node, since) && had_working_quorum_since(cluster, since))
      violation("healthy broker was fenced", node.process().name());
    node.is_recovered = false;
  }
}

void keep_checking_publication(Node& node) {
  for (;;) {
    const Time began = now();
    const Incarnation& incarnation = node.incarnation();
    const Offset read = incarnation.metadata_offset;
    const auto is_settled = [&] {
      return incarnation.published_offset >= read || incarnation.is_stopping || !was_healthy_since(node, began);
    };
    if (!wait_until(is_settled, began + kPublicationMax))
      violation("metadata is not published", fmt::format("{}, offset {}", incarnation.process->name(), read.value));
    sleep_for(kProbeInterval);
  }
}

void AvailabilityProbe::start(Random random) {
  ClusterClient(cluster_.broker_addresses(), random).create_topic(kProbedTopic, kPartitions);
  wait_until([this] { return cluster_.image->topics.find(server::StoredTopicView{kProbedTopic}) != nullptr; });
  waiting_since_.fill(now());
  for (std::int32_t partition = 0; partition < kPartitions; ++partition) {
    for (const NodeId broker : probed_partition(cluster_, partition).replicas)
      this_process().start_thread([this, partition, broker] { probe(partition, broker); });
    this_process().start_thread([this, partition] {
      for (;; sleep_for(kProbeInterval)) judge(partition);
    });
  }
}

const server::PartitionRegistration& probed_partition(const Cluster& cluster, std::int32_t partition) {
  return *cluster.image->topics.find(server::StoredTopicView{kProbedTopic})->partition(PartitionId{partition});
}

void AvailabilityProbe::probe(std::int32_t partition, NodeId broker) {
  Connection connection({cluster_.layout.host_of(broker.value), kClientPort});
  for (;; sleep_for(kProbeInterval))
    if (probed_partition(cluster_, partition).leader == broker &&
        produce_once(connection, kProbedTopic, partition, "probe", 2s))
      waiting_since_[static_cast<std::size_t>(partition)] = now();
}

void AvailabilityProbe::check_during_cut(Random random) {
  Fault fault(cluster_, random, "a lasting cut");
  const Node& one = fault.pick_broker();
  const Node& other = fault.pick_other_than(one);
  fault.begin(fmt::format("between {} and {}", one.machine().name, other.machine().name));
  fault.suspend_bounds();
  fault.cut(one.machine(), other.machine());
  const Settings& settings = cluster_.layout.common;
  const Duration lag_max =
      settings.contains("replica.lag.time.max.ms") ? 1ms * std::stoi(settings.at("replica.lag.time.max.ms")) : 30s;
  const Time noticed = now() + cluster_.layout.session;
  const auto has_resumed = [&] { return std::ranges::min(waiting_since_) > noticed; };
  if (!wait_until(has_resumed, noticed + lag_max * 3 / 2 + kFailoverGrace))
    violation("partition is unavailable", "while one link is cut");
}

void AvailabilityProbe::judge(std::int32_t partition) {
  const Time since = now() - cluster_.layout.session - kFailoverGrace;
  const auto healthy = std::ranges::count_if(probed_partition(cluster_, partition).replicas, [&](NodeId broker) {
    return was_healthy_since(cluster_.node(broker), since);
  });
  if (healthy < 2 || !had_working_quorum_since(cluster_, since) || cluster_.last_fault > since) return;
  const Time last = waiting_since_[static_cast<std::size_t>(partition)];
  if (last < since)
    violation("partition is unavailable",
              fmt::format("{}-{} has acknowledged nothing since {:.1f}", kProbedTopic, partition, in_seconds(last)));
}

}  // namespace muir::simulation
