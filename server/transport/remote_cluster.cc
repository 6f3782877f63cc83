#include "server/transport/remote_cluster.h"

#include <algorithm>
#include <limits>
#include <set>
#include <tuple>
#include <utility>

#include <fmt/ranges.h>

#include "wire/schema/metadata_response.h"

namespace muir::server {

RemoteCluster::RemoteCluster(Settings settings) : settings_(std::move(settings)), id_(settings_.id) {
  for (const NodeAddress& address : settings_.bootstrap_servers) bootstrap_servers_.push_back({address});
}

NodeResult<> RemoteCluster::admit(const NodeAddress& address, const wire::MetadataResponse& response) {
  const auto is_known = [this](const auto& broker) {
    const auto known = address_of(NodeId{broker.node_id});
    return known && known->host == broker.host && known->port == broker.port;
  };
  const bool has_known_broker = std::ranges::any_of(response.brokers, is_known);
  const bool is_bootstrap_server = std::ranges::count(settings_.bootstrap_servers, address) > 0;
  const std::string_view given = response.cluster_id.value_or("").substr(0, kHostBytesMax);
  std::unique_lock lock(mutex_);
  if (id_.empty() && (brokers_.empty() || has_known_broker)) id_ = given;
  if (!id_.empty() && id_ != given && !(settings_.may_have_other_ids && (is_bootstrap_server || has_known_broker)))
    return node_error(NodeErrc::unreachable,
                      fmt::format("{} does not belong to the cluster {}, but has the cluster id {}",
                                  address.to_string(), id_, given));
  lock.unlock();
  remove_retired_brokers(response);
  for (const auto& broker : response.brokers) learn(NodeId{broker.node_id}, broker.host, broker.port);
  return {};
}

void RemoteCluster::learn(NodeId node, std::string_view host, std::int64_t port) {
  const bool is_port = port > 0 && port <= std::numeric_limits<std::uint16_t>::max();
  if (node.value < 0 || host.empty() || host.size() > kHostBytesMax || !is_port) return;
  const std::scoped_lock lock(mutex_);
  Server& broker = brokers_[node];
  broker.named_at = ++events_;
  if (broker.address.host == host && broker.address.port == port) return;
  broker = {.address = {std::string(host), static_cast<std::uint16_t>(port)}, .named_at = events_};
  moves_.fetch_add(1, std::memory_order_release);
  if (brokers_.size() <= kBrokersMax) return;
  // Removes half of them at once, so that a response with many new ids costs linear time.
  std::erase_if(brokers_, [this](const auto& entry) { return events_ - entry.second.named_at >= kBrokersMax / 2; });
}

// A broker under ZooKeeper responds without brokers before it knows the cluster.
void RemoteCluster::remove_retired_brokers(const wire::MetadataResponse& response) {
  if (response.brokers.empty()) return;
  const std::scoped_lock lock(mutex_);
  ++events_;
  for (const auto& broker : response.brokers)
    if (const auto known = brokers_.find(NodeId{broker.node_id}); known != brokers_.end())
      known->second.named_at = events_;
  std::erase_if(brokers_, [this](const auto& entry) { return entry.second.named_at != events_; });
}

void RemoteCluster::reset() {
  const std::scoped_lock lock(mutex_);
  id_.clear();
  brokers_.clear();
}

std::optional<NodeAddress> RemoteCluster::address_of(NodeId node) const {
  const std::scoped_lock lock(mutex_);
  const auto found = brokers_.find(node);
  return found == brokers_.end() ? std::nullopt : std::optional(found->second.address);
}

std::map<NodeId, NodeAddress> RemoteCluster::brokers() const {
  const std::scoped_lock lock(mutex_);
  std::map<NodeId, NodeAddress> all;
  for (const auto& [node, broker] : brokers_) all.emplace(node, broker.address);
  return all;
}

std::vector<NodeAddress> RemoteCluster::candidates(Instant now) {
  const std::scoped_lock lock(mutex_);
  using Rank = std::tuple<Instant, bool, std::uint64_t>;
  std::multimap<Rank, Server*> ranked;
  const auto add = [&](Server& server, bool is_second_choice) {
    const Instant usable_at = server.failure.empty() ? now : std::max(server.outcome_expires_at, now);
    ranked.emplace(Rank(usable_at, is_second_choice, server.turn_ended_at), &server);
  };
  for (Server& server : bootstrap_servers_) add(server, settings_.keeps_to_a_broker);
  for (auto& [node, broker] : brokers_) add(broker, !settings_.keeps_to_a_broker || !broker.failure.empty());
  std::vector<NodeAddress> addresses;
  for (const auto& [rank, server] : ranked)
    if (addresses.size() < kCandidatesMax && std::ranges::count(addresses, server->address) == 0)
      addresses.push_back(server->address);
  if (!settings_.keeps_to_a_broker) ranked.begin()->second->turn_ended_at = ++events_;
  return addresses;
}

std::vector<RemoteCluster::Server*> RemoteCluster::servers_at(const NodeAddress& address) {
  std::vector<Server*> found;
  for (Server& server : bootstrap_servers_)
    if (server.address == address) found.push_back(&server);
  for (auto& [node, broker] : brokers_)
    if (broker.address == address) found.push_back(&broker);
  return found;
}

void RemoteCluster::end_turn(const NodeAddress& address) {
  const std::scoped_lock lock(mutex_);
  for (Server* server : servers_at(address)) server->turn_ended_at = ++events_;
}

void RemoteCluster::note(const NodeAddress& address, const NodeResult<>& outcome, Instant now) {
  if (!outcome && outcome.error().code == NodeErrc::closed_by_us) return;
  const std::scoped_lock lock(mutex_);
  for (Server* server : servers_at(address)) {
    server->failure = outcome ? "" : outcome.error().message;
    server->outcome_expires_at = now + kOutcomeLifetime;
    if (!outcome) server->turn_ended_at = ++events_;
  }
}

bool RemoteCluster::has_just_failed(const NodeAddress& address, Instant now) {
  const std::scoped_lock lock(mutex_);
  return std::ranges::any_of(servers_at(address), [now](const Server* server) {
    return !server->failure.empty() && now < server->outcome_expires_at - kOutcomeLifetime + kLookUpInterval;
  });
}

std::string RemoteCluster::problem() const {
  const std::scoped_lock lock(mutex_);
  std::set<std::string_view> failures;
  for (const auto& [node, broker] : brokers_)
    if (!broker.failure.empty()) failures.insert(broker.failure);
  const auto works = [](const Server& server) { return server.failure.empty(); };
  if (brokers_.empty() ? std::ranges::any_of(bootstrap_servers_, works) : failures.empty()) return "";
  for (const Server& server : bootstrap_servers_)
    if (!works(server)) failures.insert(server.failure);
  return fmt::format("{}", fmt::join(failures, "; "));
}

std::vector<NodeAddress> RemoteCluster::unchecked(Instant now) {
  const auto is_checked = [now](const Server& one) { return one.failure.empty() && now < one.outcome_expires_at; };
  std::vector<NodeAddress> addresses;
  std::unique_lock lock(mutex_);
  for (const auto& [node, broker] : brokers_)
    if (!is_checked(broker)) addresses.push_back(broker.address);
  if (brokers_.empty())
    return std::ranges::any_of(bootstrap_servers_, is_checked) ? addresses : settings_.bootstrap_servers;
  lock.unlock();
  if (problem().empty()) return addresses;
  // Another broker tells whether the failing ones have been retired.
  const NodeAddress other = candidates(now).front();
  if (std::ranges::count(addresses, other) == 0) addresses.push_back(other);
  return addresses;
}

bool RemoteCluster::may_look_up(Instant now) const {
  const std::scoped_lock lock(mutex_);
  return now >= next_look_up_;
}

void RemoteCluster::note_look_up(Instant now) {
  const std::scoped_lock lock(mutex_);
  next_look_up_ = now + kLookUpInterval;
}

void RemoteCluster::take_over_from(const RemoteCluster& former, Instant now) {
  auto brokers = former.brokers();
  const std::scoped_lock lock(mutex_);
  former_brokers_.swap(brokers);
  former_until_ = now + kFormerBrokersFor;
}

std::vector<NodeId> RemoteCluster::former_brokers(Instant now) const {
  const std::scoped_lock lock(mutex_);
  std::vector<NodeId> ids;
  if (now < former_until_)
    for (const auto& [node, address] : former_brokers_) ids.push_back(node);
  return ids;
}

}  // namespace muir::server
