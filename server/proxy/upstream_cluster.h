#pragma once

#include <atomic>
#include <chrono>
#include <cstdint>
#include <map>
#include <mutex>
#include <optional>
#include <string_view>
#include <vector>

#include "server/transport/node_address.h"
#include "wire/base/clock.h"
#include "wire/base/ids.h"

namespace muir::server {

// The addresses of the brokers of an upstream cluster, as its responses have named them.  It does no I/O.
// Used from every shard.  It has a lock, which only new connections and responses with addresses take.
class UpstreamCluster {
 public:
  static constexpr std::size_t kBrokersMax = 4096;  // Beyond it, those that were named longest ago are removed.
  static constexpr std::size_t kHostBytesMax = 255;
  static constexpr std::size_t kCandidatesMax = 16;
  static constexpr std::chrono::seconds kAvoidedFor{30};
  static constexpr std::chrono::milliseconds kLookUpInterval{250};
  static constexpr std::chrono::seconds kFormerBrokersFor{60};

  explicit UpstreamCluster(const std::vector<NodeAddress>& bootstrap_servers);

  // Records the address of a broker.  Ignores one that cannot be an address.
  void learn(NodeId node, std::string_view host, std::int64_t port);

  std::optional<NodeAddress> address_of(NodeId node) const;

  // Returns a number that increases whenever a broker gets another address.  Takes no lock.
  std::uint64_t moves() const { return moves_.load(std::memory_order_acquire); }

  // Returns the addresses to try for a connection to any broker: the bootstrap servers, beginning with another one each
  // time, then the brokers.  Those that were unreachable within kAvoidedFor come last.
  std::vector<NodeAddress> candidates(Instant now);
  void note_unreachable(const NodeAddress& address, Instant now);

  // The cluster is not asked for its brokers again within kLookUpInterval of a response, however many clients want a
  // broker that is down.
  bool may_look_up(Instant now) const;
  void note_look_up(Instant now);

  // Records that clients come from another cluster.  former_brokers() returns its ids for kFormerBrokersFor.
  void take_over_from(const UpstreamCluster& former, Instant now);
  std::vector<NodeId> former_brokers(Instant now) const;

 private:
  struct Server {
    NodeAddress address;
    Instant avoided_until{};
    std::uint64_t named_at = 0;  // The value of namings_ when a response last named it.
  };

  mutable std::mutex mutex_;
  std::vector<Server> bootstrap_servers_;
  std::map<NodeId, Server> brokers_;
  std::uint64_t namings_ = 0;
  Instant next_look_up_{};
  std::vector<NodeId> former_brokers_;
  Instant former_until_{};
  std::atomic<std::uint64_t> moves_{0};
};

}  // namespace muir::server
