#include <algorithm>

#include <fmt/format.h>

#include "server/config/keys/key_table.h"
#include "server/config/keys/key_values.h"
#include "server/config/keys/old_settings.h"
#include "server/config/keys/schema_keys.h"
#include "server/config/keys/tiered_retention.h"
#include "server/config/topics/topic_config.h"
#include "server/config/topics/topic_values.h"

namespace muir::server {
namespace {

ConfigResult<> check_names(const ConfigMap& wanted, const BrokerConfig& broker) {
  for (const auto& [name, value] : wanted) {
    const ConfigKey* const key = find_topic_key(name);
    if (key == nullptr) return invalid_config(fmt::format("Unknown topic config name: {}", name));
    if (!is_schema_topic_key(name)) continue;
    if (!has_schema_registry(broker))
      return invalid_config(
          fmt::format("Unknown topic config name: {} needs muir.schema.registry.enable=true on all nodes", name));
    if (const auto parsed = parse_value(*key, value); !parsed) return parsed.error();
  }
  return {};
}

ConfigResult<> check_compaction_lags(const KeyValues& values) {
  const std::int64_t low = values.int64("min.compaction.lag.ms"), high = values.int64("max.compaction.lag.ms");
  if (low <= high) return {};
  return invalid_config(
      fmt::format("conflict topic config setting min.compaction.lag.ms ({}) > max.compaction.lag.ms ({})", low, high));
}

// Without uploads only the whole retention applies (KIP-950).
ConfigResult<> check_disabled_copy(const KeyValues& values) {
  if (!values.boolean("remote.log.copy.disable")) return {};
  for (const std::string_view unit : {"bytes", "ms"}) {
    const auto limits = TieredLimits::of_topic(values, unit);
    if (limits.local_retention == TieredLimits::kSameAsRetention || limits.local_retention == limits.retention)
      continue;
    return invalid_config(fmt::format(
        "When `remote.log.copy.disable` is set to true, the `local.retention.{0}` and `retention.{0}` must be set to "
        "the identical value because there will be no more logs copied to the remote storage.",
        unit));
  }
  return {};
}

ConfigResult<> check_tiered_topic(const KeyValues& values, const BrokerConfig& broker) {
  if (broker.value("remote.log.storage.system.enable") != "true")
    return invalid_config(
        "Tiered Storage functionality is disabled in the broker. Topic cannot be configured with remote log storage.");
  if (std::ranges::count(values.list("cleanup.policy"), "compact") > 0)
    return invalid_config(
        "Remote log storage only supports topics with cleanup.policy=delete or cleanup.policy being an empty list.");
  if (auto limits = check_tiered_limits(values); !limits) return limits;
  return check_disabled_copy(values);
}

ConfigResult<> check_end_of_tiering(const ConfigMap& existing, const KeyValues& values) {
  const bool was_on = own_topic_value("remote.storage.enable", existing) == "true";
  if (!was_on || values.boolean("remote.log.delete.on.disable")) return {};
  return invalid_config(
      "It is invalid to disable remote storage without deleting remote data. If you want to keep the remote data and "
      "turn to read only, please set `remote.storage.enable=true,remote.log.copy.disable=true`. If you want to disable "
      "remote storage and delete all remote data, please set "
      "`remote.storage.enable=false,remote.log.delete.on.disable=true`.");
}

}  // namespace

ConfigResult<> validate_topic_configs(const ConfigMap& existing, const ConfigMap& wanted, const BrokerConfig& broker) {
  // An earlier version or another distribution may have stored a key that is unknown here.
  ConfigMap changed = wanted;
  std::erase_if(changed, [&existing](const auto& entry) {
    const auto stored = existing.find(entry.first);
    return stored != existing.end() && stored->second == entry.second;
  });
  const auto names = check_names(changed, broker);
  if (!names) return names;
  ConfigMap usable = wanted;
  for (auto& [name, value] : usable)
    if (!changed.contains(name)) value = raised_value(name, value).value_or(value);
  const auto values = KeyValues::parse(topic_keys(), topic_layers(usable, broker));
  if (!values) return values.error();
  const auto lags = check_compaction_lags(*values);
  if (!lags) return lags;
  if (values->boolean("remote.storage.enable")) return check_tiered_topic(*values, broker);
  return check_end_of_tiering(existing, *values);
}

}  // namespace muir::server
