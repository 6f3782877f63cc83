#pragma once

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "server/config/plugin_client_config.h"

namespace muir::server {

struct BrokerConfig;

// The keys of Cruise Control's metrics reporter.
struct CruiseControlConfig {
  struct TopicCreation {
    std::int32_t partitions = 0;
    std::int16_t replication_factor = 0;
    std::int16_t min_insync_replicas = 0;  // Zero or less: the cluster's default.
    std::int64_t retention_ms = 0;
    std::chrono::milliseconds timeout{};
    std::int32_t attempts = 0;
  };

  // Returns nothing unless the node is a broker whose file names the reporter.
  static ConfigResult<std::optional<CruiseControlConfig>> read(const BrokerConfig& broker);

  // Returns the warning for settings that cannot be used.  The broker starts without the reporter, which protects
  // nothing.
  static std::string disabled_by(const ConfigError& error) {
    return "Disabled the reporter for Cruise Control: " + error.message;
  }

  // Returns whether this key of `given` is one of a reporter that `given` names.
  static bool reads(const ConfigMap& given, std::string_view key);

  std::string topic;
  std::chrono::milliseconds interval{};
  std::string compression;                // none, gzip, snappy, lz4 or zstd.
  std::optional<TopicCreation> creation;  // Absent: the reporter neither creates nor changes the topic.
  std::string warning;                    // Empty, or why the topic is not created although the file asks for it.
  PluginClientConfig client;
};

}  // namespace muir::server
