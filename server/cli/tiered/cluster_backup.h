#pragma once

#include <map>
#include <set>

#include "server/metadata/image/partition_key.h"
#include "server/metadata/tiering/log_pieces.h"
#include "server/metadata/tiering/store_claim.h"

namespace muir::server {

// The state that the brokers of one cluster have uploaded (server/metadata/tiering/cluster-objects.md).
struct ClusterBackup {
  static constexpr std::int32_t kPartitionsMax = 100'000;
  static constexpr std::int32_t kEpochMax = INT32_MAX / 2;

  struct Topic {
    std::string name;
    std::int32_t partitions = 0;
    Epoch epoch{0};  // The highest of its partitions.
  };
  struct Extent {
    Offset start{0};
    Offset end{0};
  };

  // Reads the topics, settings and chains of each cluster in the store.  Blocks.
  static storage::StoreResult<std::vector<ClusterBackup>> find_all(const TieredStore& store);
  // Reads the rest.  `key_file` may be empty.  Blocks.
  storage::StoreResult<> load_details(const TieredStore& store, const std::string& key_file);

  std::string lineage;
  StateEntries summary;  // Empty if the cluster has uploaded none.
  std::map<Uuid, Topic> topics;
  MetadataImage image;  // Has settings, quotas, ACLs and users.
  std::set<std::string> objects;

  std::map<PartitionKey, Extent> logs;
  std::map<std::int32_t, StateEntries> offsets;  // By the partition of __consumer_offsets.
  StateEntries tenants;
  PieceChains chains;
  SecretsKey key;  // Without an object if there is none.
  std::vector<std::string> losses;
};

}  // namespace muir::server
