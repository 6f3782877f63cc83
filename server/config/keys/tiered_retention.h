#pragma once

#include <cstdint>
#include <string_view>

#include "server/config/files/config_error.h"
#include "server/config/keys/key_values.h"

namespace muir::server {

// The three limits of a tiered log in one unit.  Errors have Apache Kafka's messages.
struct TieredLimits {
  static constexpr std::int64_t kSameAsRetention = -2;

  std::string_view key_prefix;  // "log." for the keys of a broker.
  std::string_view unit;        // "ms" or "bytes".
  std::int64_t retention = -1;
  std::int64_t local_retention = kSameAsRetention;
  std::int64_t copy_lag = 0;

  static TieredLimits of_topic(const KeyValues& topic, std::string_view unit);

  // The local disk must not keep more than the whole log does (KIP-405).
  ConfigResult<> check_local_retention() const;
  // A segment must be uploaded before the local retention ends (KIP-1241).
  ConfigResult<> check_copy_lag() const;
};

// Applies both checks to both units, in Apache Kafka's order.
ConfigResult<> check_tiered_limits(const TieredLimits& first, const TieredLimits& second);
ConfigResult<> check_tiered_limits(const KeyValues& topic);

}  // namespace muir::server
