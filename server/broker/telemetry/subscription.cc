#include "server/broker/telemetry/subscription.h"

#include <algorithm>
#include <set>

#include <fmt/format.h>
#include <re2/re2.h>

#include "server/config/files/config_text.h"
#include "wire/base/java_integer.h"
#include "wire/record/crc32c.h"

namespace muir::server {
namespace {

std::string_view value_of(const ConfigMap& map, std::string_view key) {
  const auto found = map.find(key);
  return found == map.end() ? std::string_view() : std::string_view(found->second);
}

// `pattern` is SELECTOR=REGEX.
bool matches(const ClientAttributes& client, std::string_view pattern) {
  const std::size_t equals = pattern.find('=');
  const auto attribute = client.find(trim(pattern.substr(0, equals)));
  if (equals == std::string_view::npos || attribute == client.end()) return false;
  return RE2::FullMatch(attribute->second, RE2(std::string(trim(pattern.substr(equals + 1))), RE2::Quiet));
}

}  // namespace

ClientSubscription subscription_of(const ClientAttributes& client, const std::vector<ConfigMap>& subscriptions) {
  ClientSubscription result;
  std::set<std::string> metrics;
  for (const ConfigMap& subscription : subscriptions) {
    const auto is_met = [&client](const std::string& pattern) { return matches(client, pattern); };
    if (!std::ranges::all_of(split_list(value_of(subscription, "match")), is_met)) continue;
    for (std::string& prefix : split_list(value_of(subscription, "metrics"))) metrics.insert(std::move(prefix));
    if (const auto interval_ms = parse_java_integer<std::int32_t>(trim(value_of(subscription, "interval.ms"))))
      result.interval = std::min(result.interval, std::chrono::milliseconds(*interval_ms));
  }
  if (metrics.contains("*")) metrics = {"*"};
  result.metrics.assign(metrics.begin(), metrics.end());
  const std::string summary = fmt::format("{} {} {}", value_of(client, "client_instance_id"), result.interval.count(),
                                          join(result.metrics, ","));
  result.id = static_cast<std::int32_t>(wire::crc32c(as_bytes(summary)));
  return result;
}

}  // namespace muir::server
