#pragma once

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>

#include "server/kraft/quorum/metadata_quorum.h"
#include "server/transport/node_clients.h"

namespace muir::server {

// Fetches snapshots from the leader, part by part and one at a time (KIP-630).  What has arrived is kept after a
// failure, so that the next attempt continues if it is for the same file of the same node.
// Owner: the NodeQuorumNetwork; used on the controller's shard.
class SnapshotDownload {
 public:
  struct Settings {
    std::string cluster_id;
    std::chrono::milliseconds request_timeout{};
    std::int32_t part_bytes_max = 0;
  };
  struct Source {
    NodeId node;
    NodeAddress address;
    storage::OffsetAndEpoch id;
    Epoch leader_epoch;

    bool operator==(const Source&) const = default;
  };

  // `quorum` and `clients` outlive this object.
  SnapshotDownload(MetadataQuorum& quorum, NodeClients& clients, Settings settings)
      : quorum_(quorum), clients_(clients), settings_(std::move(settings)) {}

  // Ends with QuorumReplicas::snapshot_arrived() or snapshot_failed().  It takes the place of a download in progress.
  void start(Source source);
  // Frees the bytes of a failed download, because the leader sends records now.
  void abandon();

 private:
  enum class Step { more, complete, failed };

  Task<void> run();
  Task<Step> fetch_part(Source source);

  MetadataQuorum& quorum_;
  NodeClients& clients_;
  const Settings settings_;
  std::optional<Source> wanted_;   // Set while run() is in progress.
  std::optional<Source> started_;  // Where `bytes_` are from.
  OwnedBytes bytes_;
  std::string failure_;  // Of the last part.
};

}  // namespace muir::server
