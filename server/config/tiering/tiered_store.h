#pragma once

#include <memory>
#include <string>

#include "server/config/broker_config.h"
#include "storage/objects/segment_store.h"
#include "storage/stores/object_store.h"

namespace muir::server {

inline constexpr std::string_view kClusterFolders = "muir-clusters/";

// The store that the keys under rsm.config. or muir.tiered.url describe.
struct TieredStore {
  std::shared_ptr<storage::ObjectStore> objects;
  std::shared_ptr<storage::SegmentStore> segments;
  std::string key_prefix;
  std::string description;  // For log lines, such as s3://bucket/prefix.  Has no secret.
  // The causes why a file with credentials, or the directory of the chunk cache, was unusable at the opening, or empty.
  std::string credentials_problem;
  std::string cache_problem;
  std::string key_pair_id;  // It encrypts the segments, and the objects in kClusterFolders.  Empty: nothing does.
};

// Returns the value of remote.log.storage.system.enable, which muir.tiered.url sets too.
bool is_tiering_enabled(const BrokerConfig& config);

// Checks the settings and reads key files.  Does not contact the store.  Blocks.
ConfigResult<TieredStore> open_tiered_store(const BrokerConfig& config,
                                            std::chrono::milliseconds call_timeout_max = std::chrono::hours{24});

// Writes, reads and deletes a small object within some seconds.  Fails if the store rejects that.  If the store is only
// unavailable, returns a warning: a broker must be able to restart during an outage.  Otherwise returns an empty text.
ConfigResult<std::string> probe_tiered_store(const BrokerConfig& config);

}  // namespace muir::server
