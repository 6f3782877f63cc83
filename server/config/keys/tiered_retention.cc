#include "server/config/keys/tiered_retention.h"

#include <fmt/format.h>

namespace muir::server {

TieredLimits TieredLimits::of_topic(const KeyValues& topic, std::string_view unit) {
  const auto limit = [&](std::string_view name) { return topic.int64(fmt::format("{}.{}", name, unit)); };
  return {"", unit, limit("retention"), limit("local.retention"), limit("remote.copy.lag")};
}

ConfigResult<> TieredLimits::check_local_retention() const {
  if (retention < 0 || (local_retention != -1 && local_retention <= retention)) return {};
  const std::string key = fmt::format("{}retention.{}", key_prefix, unit);
  return invalid_value(fmt::format("{}local.retention.{}", key_prefix, unit), std::to_string(local_retention),
                       local_retention == -1
                           ? fmt::format("Value must not be -1 as {} value is set as {}.", key, retention)
                           : fmt::format("Value must not be more than {} property value: {}", key, retention));
}

ConfigResult<> TieredLimits::check_copy_lag() const {
  const std::int64_t kept = local_retention == kSameAsRetention ? retention : local_retention;
  if (kept < 0 || copy_lag <= kept) return {};
  return invalid_value(
      fmt::format("{}remote.copy.lag.{}", key_prefix, unit), std::to_string(copy_lag),
      fmt::format("Value must not exceed {}local.retention.{} (effective value: {})", key_prefix, unit, kept));
}

ConfigResult<> check_tiered_limits(const TieredLimits& first, const TieredLimits& second) {
  for (const auto& result :
       {first.check_local_retention(), second.check_local_retention(), first.check_copy_lag(), second.check_copy_lag()})
    if (!result) return result;
  return {};
}

ConfigResult<> check_tiered_limits(const KeyValues& topic) {
  return check_tiered_limits(TieredLimits::of_topic(topic, "bytes"), TieredLimits::of_topic(topic, "ms"));
}

}  // namespace muir::server
