#pragma once

#include <algorithm>
#include <chrono>
#include <functional>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "server/kraft/quorum/metadata_quorum.h"
#include "server/kraft/quorum/network/snapshot_download.h"
#include "server/kraft/quorum/quorum_network.h"
#include "server/transport/link_failures.h"
#include "server/transport/node_clients.h"

namespace muir::server {

struct BrokerConfig;

// Sends the requests of a MetadataQuorum to other nodes.  Elections have connections of their own, because a fetch
// waits at the leader, and a snapshot may take long.
// Owner: the SharedServer; used on the controller's shard.
class NodeQuorumNetwork final : public QuorumNetwork {
 public:
  struct Settings {
    std::string cluster_id;
    std::string listener_name;                   // The first of controller.listener.names.
    std::vector<NodeAddress> bootstrap_servers;  // controller.quorum.bootstrap.servers
    std::chrono::milliseconds request_timeout{};
    std::int32_t fetch_bytes_max = 0;
    std::int32_t fetch_snapshot_bytes_max = 0;
    bool detects_ended_processes = true;  // muir.fast.failure.detection

    static Settings from(const BrokerConfig& config, std::string cluster_id);
  };

  // `quorum` outlives this object.  `dialer` has a `silence_max`.
  NodeQuorumNetwork(MetadataQuorum& quorum, NodeDialer dialer, Settings settings)
      : quorum_(quorum),
        shard_(dialer.shard()),
        pool_(dialer.pool()),
        fetch_wait_(std::min(kFetchWaitMax, dialer.silence_max())),
        election_clients_(dialer),
        clients_(std::move(dialer)),
        settings_(std::move(settings)) {}

  void send(storage::SendRequest request, std::vector<storage::Endpoint> endpoints) override;
  void fetch_snapshot(storage::FetchSnapshot request, std::vector<storage::Endpoint> endpoints, Epoch epoch) override;

  // Whether requests other than fetches are in progress.
  bool is_busy() const { return requests_in_progress_ > 0; }

  // Returns why other replicas cannot be used; empty if all requests succeed.  On any thread.
  std::string failures() const { return failures_.reasons(); }

  // Fails all requests.
  void close();

  // Called when the other replicas keep following a leader that has this node's id, and is another process.  This one
  // cannot learn that from the log, which that leader does not send to it.
  std::function<void()> on_replaced = [] {};

 private:
  // How long the leader waits for records before it responds to a fetch, as in Kafka.
  static constexpr std::chrono::milliseconds kFetchWaitMax{500};

  std::optional<NodeAddress> address_of(NodeId node, const std::vector<storage::Endpoint>& endpoints) const;
  Task<void> exchange(NodeAddress address, storage::SendRequest request);
  template <class Response, class Request>
  Task<void> exchange(NodeAddress address, storage::Answered answered, Request request);
  void note_failure(const NodeAddress& address, const std::string& reason);
  void check_for_successor(const storage::LeaderHint& leader);
  Task<void> look_for_leader(NodeAddress address, NodeId leader);

  MetadataQuorum& quorum_;
  Shard& shard_;
  Pool* const pool_;  // For host names.
  const std::chrono::milliseconds fetch_wait_;
  NodeClients election_clients_;
  NodeClients clients_;  // For fetches and snapshots.
  const Settings settings_;
  LinkFailures failures_;
  std::set<NodeId> failed_;       // The replicas whose last request got no response.
  int requests_in_progress_ = 0;  // Without fetches, which wait for records.
  std::optional<Instant> successor_named_since_;
  Instant successor_named_last_;
  Epoch led_epoch_ = kNoEpoch;  // The last one whose beginning or end this node has announced.
  SnapshotDownload download_{
      quorum_, clients_, {settings_.cluster_id, settings_.request_timeout, settings_.fetch_snapshot_bytes_max}};
};

}  // namespace muir::server
