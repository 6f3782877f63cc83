#include "server/proxy/upstream_cluster.h"

#include <algorithm>
#include <limits>

namespace muir::server {

UpstreamCluster::UpstreamCluster(const std::vector<NodeAddress>& bootstrap_servers) {
  bootstrap_servers_.reserve(bootstrap_servers.size());
  for (const NodeAddress& address : bootstrap_servers) bootstrap_servers_.push_back({address});
}

void UpstreamCluster::learn(NodeId node, std::string_view host, std::int64_t port) {
  const bool is_port = port > 0 && port <= std::numeric_limits<std::uint16_t>::max();
  if (node.value < 0 || host.empty() || host.size() > kHostBytesMax || !is_port) return;
  const std::scoped_lock lock(mutex_);
  Server& broker = brokers_[node];
  broker.named_at = ++namings_;
  if (broker.address.host == host && broker.address.port == port) return;
  broker.address = {std::string(host), static_cast<std::uint16_t>(port)};
  broker.avoided_until = {};
  moves_.fetch_add(1, std::memory_order_release);
  if (brokers_.size() <= kBrokersMax) return;
  // Removes half of them at once, so that a response with many new ids costs linear time.
  std::erase_if(brokers_, [this](const auto& entry) { return namings_ - entry.second.named_at >= kBrokersMax / 2; });
}

std::optional<NodeAddress> UpstreamCluster::address_of(NodeId node) const {
  const std::scoped_lock lock(mutex_);
  const auto found = brokers_.find(node);
  return found == brokers_.end() ? std::nullopt : std::optional(found->second.address);
}

std::vector<NodeAddress> UpstreamCluster::candidates(Instant now) {
  const std::scoped_lock lock(mutex_);
  std::vector<NodeAddress> addresses;
  for (const bool is_avoided : {false, true}) {
    const auto add = [&](const Server& server) {
      if ((server.avoided_until > now) != is_avoided || addresses.size() == kCandidatesMax) return;
      if (std::ranges::find(addresses, server.address) == addresses.end()) addresses.push_back(server.address);
    };
    for (const Server& server : bootstrap_servers_) add(server);
    for (const auto& [node, broker] : brokers_) add(broker);
  }
  if (!bootstrap_servers_.empty()) std::ranges::rotate(bootstrap_servers_, bootstrap_servers_.begin() + 1);
  return addresses;
}

void UpstreamCluster::note_unreachable(const NodeAddress& address, Instant now) {
  const std::scoped_lock lock(mutex_);
  const auto avoid = [&](Server& server) {
    if (server.address == address) server.avoided_until = now + kAvoidedFor;
  };
  for (Server& server : bootstrap_servers_) avoid(server);
  for (auto& [node, broker] : brokers_) avoid(broker);
}

bool UpstreamCluster::may_look_up(Instant now) const {
  const std::scoped_lock lock(mutex_);
  return now >= next_look_up_;
}

void UpstreamCluster::note_look_up(Instant now) {
  const std::scoped_lock lock(mutex_);
  next_look_up_ = now + kLookUpInterval;
}

void UpstreamCluster::take_over_from(const UpstreamCluster& former, Instant now) {
  std::vector<NodeId> ids;
  {
    const std::scoped_lock lock(former.mutex_);
    ids.reserve(former.brokers_.size());
    for (const auto& [node, broker] : former.brokers_) ids.push_back(node);
  }
  const std::scoped_lock lock(mutex_);
  former_brokers_.swap(ids);
  former_until_ = now + kFormerBrokersFor;
}

std::vector<NodeId> UpstreamCluster::former_brokers(Instant now) const {
  const std::scoped_lock lock(mutex_);
  return now < former_until_ ? former_brokers_ : std::vector<NodeId>();
}

}  // namespace muir::server
