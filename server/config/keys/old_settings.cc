#include "server/config/keys/old_settings.h"

#include <algorithm>
#include <cstdint>
#include <utility>

#include <fmt/format.h>

#include "server/config/files/config_text.h"
#include "server/config/keys/config_value.h"
#include "server/config/keys/key_table.h"
#include "wire/base/java_integer.h"

namespace muir::server {
namespace {

struct RaisedMinimum {
  std::string_view key;
  std::int32_t former;
  std::int32_t present;
};

constexpr std::int32_t kSegmentBytesMin = 1 << 20;

// The sizes for internal topics become their segment.bytes.  A pool size of -1 stood for the default.
constexpr RaisedMinimum kRaisedMinimums[] = {
    {"segment.bytes", 14, kSegmentBytesMin},
    {"log.segment.bytes", 14, kSegmentBytesMin},
    {"offsets.topic.segment.bytes", 14, kSegmentBytesMin},
    {"transaction.state.log.segment.bytes", 14, kSegmentBytesMin},
    {"metadata.log.segment.bytes", 12, 8 << 20},
    {"num.replica.fetchers", 0, 1},
    {"remote.log.manager.copier.thread.pool.size", -1, 1},
    {"remote.log.manager.expiration.thread.pool.size", -1, 1},
};

// Kafka 3.9 reads the first key where the second is not set.
constexpr std::pair<const char*, const char*> kFormerNames[] = {
    {"delegation.token.master.key", "delegation.token.secret.key"},
    {"log.message.timestamp.difference.max.ms", "log.message.timestamp.after.max.ms"},
    {"log.message.timestamp.difference.max.ms", "log.message.timestamp.before.max.ms"},
};

// Returns a list without its empty items, if only those make it invalid.  An empty list would get the default, which
// can be less safe.
std::optional<std::string> without_empty_items(std::string_view name, std::string_view text) {
  const ConfigKey* const key = find_broker_key(name);
  if (key == nullptr || key->type != ConfigType::LIST || parse_value(*key, text)) return std::nullopt;
  std::vector<std::string> items = split_list(text);
  std::erase(items, "");
  if (items.empty() || !parse_value(*key, join(items, ","))) return std::nullopt;
  return join(items, ",");
}

}  // namespace

bool is_removed_topic_key(std::string_view key) {
  return key == "message.format.version" || key == "message.downconversion.enable" ||
         key == "message.timestamp.difference.max.ms";
}

std::optional<std::string> raised_value(std::string_view key, std::string_view text) {
  const auto* const row = std::ranges::find(kRaisedMinimums, key, &RaisedMinimum::key);
  if (row == std::end(kRaisedMinimums)) return std::nullopt;
  const auto number = parse_java_integer<std::int32_t>(trim(text));
  if (!number || *number < row->former || *number >= row->present) return std::nullopt;
  return std::to_string(row->present);
}

void adapt_old_settings(ConfigMap& given, std::vector<std::string>& warnings) {
  if (to_lower(setting_or(given, kOldClientsKey)) == "false") return;
  for (auto& [name, text] : given) {
    auto adapted = raised_value(name, text);
    if (!adapted) adapted = without_empty_items(name, text);
    if (!adapted) continue;
    warnings.push_back(fmt::format("{}={} is not valid since Kafka 4, and was read as {}", name, text, *adapted));
    text = std::move(*adapted);
  }
  const auto ignore_if_empty = [&](const std::string& key) {
    if (!setting_or(given, key, "absent").empty()) return;
    given.erase(key);
    warnings.push_back(fmt::format("An empty {} is not valid since Kafka 4, and was ignored", key));
  };
  ignore_if_empty("advertised.listeners");
  if (given.contains("log.dirs")) ignore_if_empty("log.dir");
  for (const auto& [former, present] : kFormerNames) {
    if (const auto found = given.find(former); found != given.end() && given.emplace(present, found->second).second)
      warnings.push_back(fmt::format("{} was removed in Kafka 4, and was read as {}", former, present));
  }
  for (const auto& [former, present] : kFormerNames) given.erase(former);  // An unknown key is not hidden as a secret.
}

}  // namespace muir::server
