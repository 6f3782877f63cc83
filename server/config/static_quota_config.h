#pragma once

#include <chrono>
#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <string_view>

#include "server/config/plugin_client_config.h"

namespace muir::server {

inline constexpr std::string_view kStaticQuotaCallback = "io.strimzi.kafka.quotas.StaticQuotaCallback";

// When producers are stopped for lack of disk space.  Exactly one of the two limits is set.
struct DiskGuardConfig {
  std::optional<std::int64_t> available_bytes_min;
  std::optional<double> available_ratio_min;
  std::chrono::seconds check_interval{};
  std::chrono::milliseconds validity{};  // Of an observation.
  double fallback_factor = 1;            // For the produce rate while there is no valid observation.
  PluginClientConfig client;
};

// The keys of Strimzi's quota callback.  All clients of a broker share each of its rates.
struct StaticQuotaConfig {
  // Returns nothing unless client.quota.callback.class names the callback.
  static ConfigResult<std::optional<StaticQuotaConfig>> read(const ConfigMap& given);

  // Returns whether read() reads this key of `given`.
  static bool reads(const ConfigMap& given, std::string_view key);

  // A rate that is not set is the largest finite number.
  double produce_bytes = 0;
  double fetch_bytes = 0;
  double request_percent = 0;
  std::set<std::string, std::less<>> excluded_users;
  std::optional<DiskGuardConfig> disk_guard;
};

}  // namespace muir::server
