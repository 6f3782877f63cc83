#include "server/config/static_quota_config.h"

#include <algorithm>
#include <cmath>
#include <limits>

#include <fmt/format.h>

#include "server/config/files/config_text.h"
#include "server/config/files/iso_duration.h"
#include "server/config/keys/client_keys.h"
#include "server/config/keys/key_values.h"

namespace muir::server {
namespace {

using enum ConfigType;
using enum Importance;

constexpr std::string_view kStaticPrefix = "client.quota.callback.static.";
constexpr std::string_view kStaticAdminPrefix = "client.quota.callback.static.kafka.admin.";

constexpr ConfigKey kStaticQuotaKeys[] = {
    {"client.quota.callback.static.excluded.principal.name.list", STRING, kNull, any_value(), MEDIUM},
    {"client.quota.callback.static.fetch", DOUBLE, "Infinity", any_value(), HIGH},
    {"client.quota.callback.static.kafka.clientIdPrefix", STRING, "__strimzi", any_value(), LOW},
    {"client.quota.callback.static.produce", DOUBLE, "Infinity", any_value(), HIGH},
    {"client.quota.callback.static.request", DOUBLE, "Infinity", any_value(), HIGH},
    {"client.quota.callback.static.storage.check-interval", INT, "60", any_value(), MEDIUM},
    {"client.quota.callback.static.storage.per.volume.limit.min.available.bytes", LONG, kNull, at_least(0), MEDIUM},
    {"client.quota.callback.static.storage.per.volume.limit.min.available.ratio", DOUBLE, kNull, between(0, 1), MEDIUM},
    {"client.quota.callback.static.throttle.factor.fallback", DOUBLE, "1", between(0, 1), MEDIUM},
    {"client.quota.callback.static.throttle.factor.validity.duration", STRING, "PT5M", any_value(), MEDIUM},
};

std::string static_key(std::string_view name) { return fmt::format("{}{}", kStaticPrefix, name); }

bool names_static_callback(const ConfigMap& given) {
  const auto name = given.find("client.quota.callback.class");
  return name != given.end() && trim(name->second) == kStaticQuotaCallback;
}

ConfigResult<KeyValues> parse_static_keys(const ConfigMap& given) {
  for (const auto& [name, value] : given) {
    if (!name.starts_with(kStaticPrefix) || name.starts_with(kStaticAdminPrefix)) continue;
    if (std::ranges::count(kStaticQuotaKeys, name, &ConfigKey::name) == 0) return unsupported_plugin_key(name);
  }
  auto values = KeyValues::parse(kStaticQuotaKeys, given);
  if (!values) return values;
  for (const ConfigKey& key : kStaticQuotaKeys) {
    if (key.type == DOUBLE && !values->is_null(key.name) && std::isnan(values->real(key.name)))
      return invalid_value(key.name, "NaN", "Value must be a number");
  }
  return values;
}

// As in the plug-in, what precedes `User:` is ignored, and so are semicolons at the end.
ConfigResult<> read_excluded_users(const KeyValues& values, StaticQuotaConfig& config) {
  constexpr std::string_view kUser = "User:";
  const std::string key = static_key("excluded.principal.name.list");
  if (values.is_null(key)) return {};
  std::string_view rest = values.text(key);
  do {
    const std::string_view entry = rest.substr(0, rest.find(';'));
    const std::size_t type = entry.find(kUser);
    if (type == std::string_view::npos || type != entry.rfind(kUser) || entry.ends_with(kUser))
      return invalid_value(key, values.text(key), "Expected User:NAME, or several with semicolons between them");
    config.excluded_users.emplace(entry.substr(type + kUser.size()));
    rest.remove_prefix(std::min(entry.size() + 1, rest.size()));
  } while (rest.find_first_not_of(';') != std::string_view::npos);
  return {};
}

ConfigResult<> read_disk_guard(const KeyValues& values, const ConfigMap& given, StaticQuotaConfig& config) {
  constexpr double kValidityMsMax = 1e12;  // 31 years, which a clock's nanoseconds can hold.
  const std::string bytes = static_key("storage.per.volume.limit.min.available.bytes");
  const std::string ratio = static_key("storage.per.volume.limit.min.available.ratio");
  const std::string validity = static_key("throttle.factor.validity.duration");
  if (!is_iso_duration(values.text(validity)))
    return invalid_value(validity, values.text(validity), "Expected a duration of ISO 8601, such as PT5M");
  DiskGuardConfig guard;
  guard.check_interval = std::chrono::seconds(values.int32(static_key("storage.check-interval")));
  if (guard.check_interval.count() <= 0 || (values.is_null(bytes) && values.is_null(ratio))) return {};
  if (!values.is_null(bytes)) guard.available_bytes_min = values.int64(bytes);
  if (!values.is_null(ratio)) guard.available_ratio_min = values.real(ratio);
  if (guard.available_bytes_min && guard.available_ratio_min)
    return invalid_config(fmt::format("{} and {} are both set: remove one of them", bytes, ratio));
  guard.validity =
      std::chrono::milliseconds(std::llround(std::min(iso_duration_ms(values.text(validity)), kValidityMsMax)));
  guard.fallback_factor = values.real(static_key("throttle.factor.fallback"));
  const std::string client_id =
      values.text(static_key("kafka.clientIdPrefix")) + "-" + ClientKeys{given}.text("node.id", "");
  auto client = PluginClientConfig::read(given, kStaticAdminPrefix, {}, {{"client.id", client_id}});
  if (!client) return client.error();
  guard.client = std::move(*client);
  config.disk_guard = std::move(guard);
  return {};
}

}  // namespace

bool StaticQuotaConfig::reads(const ConfigMap& given, std::string_view key) {
  return key.starts_with(kStaticPrefix) && names_static_callback(given);
}

ConfigResult<std::optional<StaticQuotaConfig>> StaticQuotaConfig::read(const ConfigMap& given) {
  if (!names_static_callback(given)) return std::optional<StaticQuotaConfig>();
  const auto values = parse_static_keys(given);
  if (!values) return values.error();
  const auto rate = [&values](std::string_view name) {
    return std::clamp(values->real(static_key(name)), 0.0, std::numeric_limits<double>::max());
  };
  StaticQuotaConfig config;
  config.produce_bytes = rate("produce");
  config.fetch_bytes = rate("fetch");
  config.request_percent = rate("request");
  if (auto users = read_excluded_users(*values, config); !users) return users.error();
  if (auto guard = read_disk_guard(*values, given, config); !guard) return guard.error();
  return std::optional(std::move(config));
}

}  // namespace muir::server
