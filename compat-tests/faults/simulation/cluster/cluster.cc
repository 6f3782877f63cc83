#include "compat-tests/faults/simulation/cluster/cluster.h"

#include <algorithm>

#include <fmt/format.h>

#include "compat-tests/faults/simulation/system/journal.h"
#include "compat-tests/faults/simulation/system/network.h"
#include "server/process/proxy/run_proxy.h"

namespace muir::simulation {
namespace {

constexpr Duration kConvergenceMax = 90s;
constexpr Duration kStopMax = 90s;

void stop_proxy(Process& proxy) {
  proxy.terminate();
  if (proxy.wait_for_exit(now() + kStopMax) != 0) violation("stop hangs", proxy.name());
}

}  // namespace

bool wait_until(const std::function<bool()>& condition, Time deadline, Duration interval) {
  for (; !condition(); sleep_for(interval))
    if (now() >= deadline) return false;
  return true;
}

void Cluster::start(const Random& random, const Node::TurnCheck& check) {
  for (int id = 1; id <= layout.nodes; ++id)
    nodes.emplace_back(id, layout, random.branch("node", static_cast<std::uint64_t>(id)), check).format(true);
  for (Node& node : nodes) node.supervise();
  wait_until_whole();
  if (layout.has_proxy) start_proxy();
}

void Cluster::start_proxy() {
  Machine& machine = network().add_machine("proxy");
  const server::ProxyArguments arguments{
      write_settings(machine, {{"listeners", fmt::format("PLAINTEXT://proxy:{}", kProxyPort)},
                               {"muir.proxy.upstream.bootstrap.servers", layout.bootstrap_servers()},
                               {"muir.shards", layout.common.at("muir.shards")}})};
  proxy_ = &Process::start(machine, "proxy", [arguments] { return server::run_proxy(arguments); });
}

void Cluster::stop() {
  if (proxy_ != nullptr) stop_proxy(*proxy_);
  for (LinkProxy& proxy : link_proxies) {
    ++proxy.holds;
    stop_proxy(proxy.process());
  }
  for (Node& node : nodes) {
    ++node.holds;
    ++node.harms;
  }
  for (Node& node : nodes)
    if (!node.stop(now() + kStopMax)) violation("stop hangs", node.process().name());
}

std::optional<std::string> Cluster::shortcoming(Node& node) const {
  const Incarnation& incarnation = node.incarnation();
  // A process sends the signal to itself after a fatal error.
  if (!node.is_running() || node.process().has_received_sigterm()) return "does not run";
  if (incarnation.published_offset == kNoOffset || incarnation.published_offset < image->last_offset)
    return "lacks metadata";
  if (node.is_controller() && !(are_voters_committed && voters.is_voter({node.id(), incarnation.directory_id})))
    return "is no voter";
  if (!node.is_broker()) return std::nullopt;
  if (!image->cluster.is_active(node.id())) return "is fenced";
  for (const auto& [id, topic] : image->topics.by_id()) {
    for (const auto& [index, partition] : topic->partitions) {
      if (!server::contains(partition->replicas, node.id())) continue;
      if (!server::contains(partition->isr, node.id()) || !partition->has_leader() || partition->is_reassigning() ||
          partition->isr.size() < std::min<std::size_t>(2, partition->replicas.size()))
        return fmt::format("is not in sync in {}-{}", topic->name.name, index.value);
    }
  }
  return std::nullopt;
}

void Cluster::note_recoveries() {
  for (Node& node : nodes) {
    if (node.is_recovered) continue;
    node.last_harm = now();
    if (node.harms > 0 || shortcoming(node)) continue;
    note(fmt::format("{} has recovered", node.process().name()));
    node.is_recovered = true;
    node.damaged_paths.clear();
    node.has_crashed = node.may_lack_records = node.has_hidden_damage;
  }
}

bool Cluster::is_undisturbed() {
  return partial_failures == 0 && damaged_files.empty() &&
         std::ranges::all_of(nodes, [this](Node& node) { return node.is_recovered && !shortcoming(node); });
}

void Cluster::wait_until_whole() {
  std::string missing;
  const auto is_whole = [&] {
    missing.clear();
    for (Node& node : nodes)
      if (const auto found = shortcoming(node)) missing += fmt::format("{} {}. ", node.process().name(), *found);
    return missing.empty();
  };
  if (!wait_until(is_whole, now() + kConvergenceMax, 130ms)) violation("no convergence", missing);
}

std::vector<server::NodeAddress> Cluster::broker_addresses(std::uint16_t port) const {
  std::vector<server::NodeAddress> addresses;
  for (int id = 1; id <= layout.brokers; ++id) addresses.push_back({layout.host_of(id), port});
  return addresses;
}

std::vector<server::NodeAddress> Cluster::bootstrap_of_applications() const {
  return layout.has_proxy ? std::vector<server::NodeAddress>{{"proxy", kProxyPort}} : broker_addresses();
}

}  // namespace muir::simulation
