#pragma once

#include <atomic>
#include <cstdint>
#include <string>

#include "server/config/broker_config.h"
#include "server/metadata/metadata_image.h"
#include "server/replica/partitions/log_manager.h"
#include "server/replica/partitions/partition.h"

namespace muir::server {

// Keeps a copy of the records that followers give up, as stray directories.  Settings: muir.log.remains.*.
// Owner: the ReplicaManager.
class RemainsKeeper {
 public:
  // `logs` and `pool` outlive this object.
  RemainsKeeper(const BrokerConfig& config, LogManager& logs, Pool& pool);

  // Copies the records from `begin` on, as far as there is room, and warns.  Called on the partition's shard.
  Task<void> keep(const Partition& partition, storage::Log& source, Offset begin);

  // Removes the remains that are too old or of deleted topics, and counts the others.  Called on the manager's shard,
  // for the first time before keep().
  Task<void> remove_expired(MetadataImagePtr image);

 private:
  Task<Result<void>> copy(const Partition& partition, storage::Log& log, const std::string& path, Offset& next,
                          std::int64_t limit_bytes);
  bool reserve(std::int64_t bytes, std::int64_t limit_bytes);
  Result<std::int64_t> remove_expired_in(const std::string& log_dir, const MetadataImage& image, std::int64_t now_ms);

  const std::int64_t bytes_max_;
  const std::int64_t age_max_ms_;
  LogManager& logs_;
  Pool& pool_;
  std::atomic<std::int64_t> used_bytes_{0};
  bool has_counted_ = false;
};

}  // namespace muir::server
