#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <string>

#include "server/config/broker_config.h"
#include "server/transport/node_security.h"

namespace muir::server {

// The broker's keys for tiered storage, except those of the store.
struct TieringSettings {
  // Fails if a key of the metadata topic is no valid number.
  static ConfigResult<TieringSettings> from(const BrokerConfig& config);

  // Returns for how long a write that was given up may still reach the store.
  std::chrono::milliseconds late_write_time() const { return 10 * task_interval; }

  std::chrono::milliseconds state_interval() const { return 10 * task_interval; }  // See StateUploader.

  NodeId self;
  std::string listener;
  std::string metadata_listener;  // remote.log.metadata.manager.listener.name
  std::string local_folder;       // metadata.log.dir
  std::string secrets_key_file;
  std::int64_t default_retention_ms = -1;
  std::int64_t default_retention_bytes = -1;
  bool compacts_by_default = false;
  std::chrono::milliseconds task_interval{};
  std::chrono::milliseconds retry_backoff{};
  std::chrono::milliseconds fetch_wait_max{};
  std::chrono::milliseconds list_offsets_timeout{};
  std::chrono::milliseconds orphan_delay{};
  std::chrono::milliseconds roll_time{};
  std::int64_t copy_bytes_per_second = 0;
  std::int64_t fetch_bytes_per_second = 0;
  std::size_t copier_threads = 0;
  std::size_t expiration_threads = 0;
  std::size_t follower_threads = 0;
  std::size_t reader_threads = 0;
  std::size_t pending_reads_max = 0;        // For each tenant.
  bool new_replicas_skip_uploaded = false;  // KIP-1023.

  // For the creation of __remote_log_metadata.
  std::int64_t topic_partitions = 50;
  std::int64_t topic_replicas = 3;
  std::int64_t topic_min_isr = 2;
  std::int64_t topic_retention_ms = -1;
};

// Returns the TLS settings and the login of Kafka's metadata manager, or null if it has no listener.  Blocks.
ConfigResult<std::shared_ptr<const NodeSecurity>> load_metadata_security(const BrokerConfig& config);

}  // namespace muir::server
