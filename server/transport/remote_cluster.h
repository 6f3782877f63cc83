#pragma once

#include <atomic>
#include <chrono>
#include <cstdint>
#include <map>
#include <mutex>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "server/transport/node_address.h"
#include "server/transport/node_error.h"
#include "wire/base/clock.h"
#include "wire/base/ids.h"

namespace muir::wire {
struct MetadataResponse;
}

namespace muir::server {

// Holds the id, the brokers and the failing addresses of another cluster, for a proxy or a link.  Every connection to
// that cluster is admitted here: see NodeDialer::Settings::remote.
// Used from every thread.  It has a lock, which only new connections and responses with addresses take.
class RemoteCluster {
 public:
  static constexpr std::size_t kBrokersMax = 4096;  // Beyond it, those that were named longest ago are removed.
  static constexpr std::size_t kHostBytesMax = 255;
  static constexpr std::size_t kCandidatesMax = 16;
  static constexpr std::chrono::seconds kOutcomeLifetime{30};  // A failed address is avoided for so long.
  static constexpr std::chrono::milliseconds kLookUpInterval{250};
  static constexpr std::chrono::seconds kFormerBrokersFor{60};

  struct Settings {
    std::vector<NodeAddress> bootstrap_servers;  // Not empty.
    std::string id{};                            // Empty: that of the first response that has one.
    // Accepts another id from a bootstrap server, and in a response that names a known broker.  This is for users who
    // may be different tenants of the cluster, and for a standby that may be rebuilt.
    bool may_have_other_ids = false;
    // Prefers the brokers to the bootstrap servers, and keeps to one of them until it fails or its turn is ended.
    bool keeps_to_a_broker = false;
  };

  explicit RemoteCluster(Settings settings);

  // Checks that a response from `address` is of this cluster.  If so, its brokers replace the known ones.
  NodeResult<> admit(const NodeAddress& address, const wire::MetadataResponse& response);

  // Records the address of a broker.  Ignores one that cannot be an address.
  void learn(NodeId node, std::string_view host, std::int64_t port);
  // Removes the brokers that a response of this cluster lacks, unless it has none.
  void remove_retired_brokers(const wire::MetadataResponse& response);
  // Removes the id and all brokers, because the cluster is not in use and may be replaced.
  void reset();

  std::optional<NodeAddress> address_of(NodeId node) const;
  std::map<NodeId, NodeAddress> brokers() const;

  // Returns a number that increases whenever a broker gets another address.  Takes no lock.
  std::uint64_t moves() const { return moves_.load(std::memory_order_acquire); }

  // Returns the addresses to try for a connection to any broker: the bootstrap servers, beginning with another one each
  // time, then the brokers.  Those that have failed lately come last.  The list is never empty.
  std::vector<NodeAddress> candidates(Instant now);
  void end_turn(const NodeAddress& address);

  // Records the outcome of an attempt to use an address.  Ignores an attempt that this process has ended.
  void note(const NodeAddress& address, const NodeResult<>& outcome, Instant now);
  bool has_just_failed(const NodeAddress& address, Instant now);  // That is within kLookUpInterval.

  // Returns why brokers cannot be used, or why no bootstrap server can while no broker is known.  Otherwise it is
  // empty.
  std::string problem() const;
  // Returns the addresses that have to be tried to keep problem() up to date.
  std::vector<NodeAddress> unchecked(Instant now);

  // The cluster is not asked for its brokers again within kLookUpInterval of a response, however many clients want a
  // broker that is down.
  bool may_look_up(Instant now) const;
  void note_look_up(Instant now);

  // Records that clients come from another cluster.  former_brokers() returns its ids for kFormerBrokersFor.
  void take_over_from(const RemoteCluster& former, Instant now);
  std::vector<NodeId> former_brokers(Instant now) const;

 private:
  struct Server {
    NodeAddress address;
    std::string failure{};  // Empty unless the last attempt has failed.
    Instant outcome_expires_at{};
    std::uint64_t named_at = 0;  // The value of events_ when a response last named it.
    std::uint64_t turn_ended_at = 0;
  };

  std::vector<Server*> servers_at(const NodeAddress& address);  // The caller holds the lock.

  const Settings settings_;
  mutable std::mutex mutex_;
  std::string id_;
  std::vector<Server> bootstrap_servers_;
  std::map<NodeId, Server> brokers_;
  std::uint64_t events_ = 0;
  Instant next_look_up_{};
  std::map<NodeId, NodeAddress> former_brokers_;
  Instant former_until_{};
  std::atomic<std::uint64_t> moves_{0};
};

}  // namespace muir::server
