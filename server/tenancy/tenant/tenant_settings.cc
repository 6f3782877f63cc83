#include "server/tenancy/tenant/tenant_settings.h"

#include <algorithm>
#include <charconv>
#include <functional>
#include <limits>

#include <fmt/format.h>

#include "server/config/broker_config.h"
#include "server/config/files/config_text.h"
#include "server/config/keys/key_table.h"
#include "server/config/topic_policy.h"
#include "server/tenancy/tenant/tenant_security.h"
#include "server/tenancy/tenant/topic_rules.h"
#include "wire/base/closest_name.h"

namespace muir::server {
namespace {

constexpr std::string_view kPlainMark = "__";
constexpr std::string_view kEncryptedMark = "_aes_";
constexpr std::string_view kTopicDefault = "topic.";
constexpr std::size_t kSecretBytesMin = 16;
constexpr std::int64_t kNoMax = std::numeric_limits<std::int64_t>::max();

// Reads the value of one key.  Returns what is wrong with it, or an empty text.
using ReadValue = std::function<std::string(std::string_view value)>;

bool is_name_letter(char c) { return (c >= 'a' && c <= 'z') || (c >= '0' && c <= '9') || c == '-'; }

bool is_host_name(std::string_view name) {
  constexpr std::size_t kHostBytesMax = 253;
  const auto is_allowed = [](char c) { return is_name_letter(c) || c == '.'; };
  return !name.empty() && name.size() <= kHostBytesMax && std::ranges::all_of(name, is_allowed);
}

template <class Number>
ReadValue number(Number& out, std::int64_t min, std::int64_t max = kNoMax) {
  return [&out, min, max](std::string_view value) -> std::string {
    std::int64_t parsed = 0;
    const auto [end, error] = std::from_chars(value.begin(), value.end(), parsed);
    if (error != std::errc() || end != value.end() || parsed < min || parsed > max) {
      return max == kNoMax ? fmt::format("Value must be a whole number of at least {}", min)
                           : fmt::format("Value must be a whole number from {} to {}", min, max);
    }
    out = parsed;
    return {};
  };
}

template <class Boolean>
ReadValue boolean(Boolean& out) {
  return [&out](std::string_view value) -> std::string {
    out = to_lower(value) == "true";
    return out == true || to_lower(value) == "false" ? "" : "Expected value to be either true or false";
  };
}

// Principals are separated by semicolons, as in super.users, because the name in a certificate has commas.
ReadValue principals(std::vector<auth::Principal>& out) {
  return [&out](std::string_view value) -> std::string {
    while (!value.empty()) {
      const std::size_t end = std::min(value.find(';'), value.size());
      const std::string_view one = trim(value.substr(0, end));
      value.remove_prefix(std::min(end + 1, value.size()));
      if (one.empty()) continue;
      const std::size_t colon = one.find(':');
      if (colon == std::string_view::npos) return "Expected principals such as User:alice, separated by semicolons";
      out.push_back({std::string(one.substr(0, colon)), std::string(one.substr(colon + 1))});
    }
    return {};
  };
}

ReadValue server_names(std::vector<std::string>& out) {
  return [&out](std::string_view value) -> std::string {
    out = split_list(to_lower(value));
    return std::ranges::all_of(out, is_host_name) ? "" : "Expected host names, separated by commas";
  };
}

ReadValue host_pattern(std::string& out) {
  return [&out](std::string_view value) -> std::string {
    out = to_lower(value);
    const std::string sample = host_of_node(out, 1);
    return is_host_name(sample) ? "" : "Expected a host name, in which {node} stands for the number of a broker";
  };
}

ReadValue state(TenantState& out) {
  return [&out](std::string_view value) -> std::string {
    if (value == "suspended") out = TenantState::suspended;
    if (value == "deleted") out = TenantState::deleting;
    return out != TenantState::active || value == "active" ? "" : "String must be one of: active, suspended, deleted";
  };
}

std::map<std::string_view, ReadValue> readers_for(TenantSettings& settings) {
  TenantLimits& limits = settings.limits;
  const auto listeners = [&settings](std::string_view value) {
    settings.listeners = split_list(to_upper(value));
    return std::string();
  };
  return {
      {"acls.enable", boolean(settings.acls_enable)},
      {"advertised.host", host_pattern(settings.advertised_host)},
      {"allow.everyone.if.no.acl.found", boolean(settings.allow_everyone_if_no_acl_found)},
      {"auto.create.topics.enable", boolean(settings.auto_create_topics_enable)},
      {"default.replication.factor",
       number(settings.default_replication_factor, 1, std::numeric_limits<std::int16_t>::max())},
      {"delete.at.ms", number(settings.delete_at_ms, 1'000'000'000'000)},
      {"encryption", boolean(settings.is_encrypted)},
      {"listeners", listeners},
      {"max.changes.per.second", number(limits.changes_per_second, 1)},
      {"max.cluster.fetch.bytes.per.second", number(limits.cluster_fetch.limit, 1)},
      {"max.cluster.produce.bytes.per.second", number(limits.cluster_produce.limit, 1)},
      {"max.connections", number(limits.connections, 0)},
      {"max.cpu.percent", number(limits.cpu_percent, 1)},
      {"max.fetch.bytes.per.second", number(limits.fetch_bytes_per_second, 1)},
      {"max.logins.per.second", number(limits.logins_per_second, 1)},
      {"max.partitions", number(limits.partitions, 0)},
      {"max.produce.bytes.per.second", number(limits.produce_bytes_per_second, 1)},
      {"max.remote.bytes", number(limits.remote_bytes, 1)},
      {"max.small.uploads.per.hour", number(limits.small_uploads_per_hour, 1)},
      {"max.state.bytes", number(limits.state_bytes, 1)},
      {"max.stored.bytes", number(limits.stored_bytes, 1)},
      {"max.topic.mutations.per.second", number(limits.mutations_per_second, 1)},
      {"max.topics", number(limits.topics, 0)},
      {"num.partitions", number(settings.num_partitions, 1, std::numeric_limits<std::int32_t>::max())},
      {"principals", principals(settings.principals)},
      {"server.names", server_names(settings.server_names)},
      {"show.racks", boolean(settings.shows_racks)},
      {"state", state(settings.state)},
      {"super.users", principals(settings.super_users)},
      {"weight", number(limits.weight, 1, 1'000'000)},
  };
}

ConfigError unknown_key(std::string_view key, const std::map<std::string_view, ReadValue>& readers) {
  std::vector<std::string_view> known;
  known.reserve(readers.size());
  for (const auto& [name, reader] : readers) known.push_back(name);
  const auto closest = closest_name(key, known);
  return unknown_setting(fmt::format("Unknown setting {} of a tenant{}", key,
                                     closest ? fmt::format(" (did you mean {}?)", *closest) : ""));
}

template <class Part>
ConfigResult<> read_part(const ConfigMap& keys, std::shared_ptr<const Part>& out) {
  if (keys.empty()) return {};
  auto part = Part::parse(keys);
  if (!part) return part.error();
  out = std::make_shared<const Part>(std::move(*part));
  return {};
}

}  // namespace

ConfigResult<TenantSettings> TenantSettings::parse(std::string_view name, const ConfigMap& keys) {
  if (auto checked = check_tenant_name(name); !checked) return checked.error();
  TenantSettings settings;
  settings.name = name;
  const auto readers = readers_for(settings);
  ConfigMap security_keys, policy_keys;
  for (const auto& [key, value] : keys) {
    if (key == "secret") {
      settings.secret = value;
    } else if (TenantSecurity::has_key(key)) {
      security_keys[key] = trim(value);
    } else if (value.find("PRIVATE KEY-----") != std::string::npos) {  // The errors below show the value.
      return invalid_config(fmt::format("Invalid value for {}: it contains a private key", key));
    } else if (TopicPolicy::has_key(key)) {
      policy_keys[key] = trim(value);
    } else if (key.starts_with(kTopicDefault)) {
      settings.topic_defaults[key.substr(kTopicDefault.size())] = trim(value);
    } else if (const auto reader = readers.find(key); reader == readers.end()) {
      return unknown_key(key, readers);
    } else if (const std::string problem = reader->second(trim(value)); !problem.empty()) {
      return invalid_value(key, value, problem);
    }
  }
  if (auto read = read_part(security_keys, settings.security); !read) return read.error();
  if (auto read = read_part(policy_keys, settings.topic_policy); !read) return read.error();
  if (auto checked = check_topic_defaults(settings); !checked) return checked.error();
  if (settings.secret.size() < kSecretBytesMin)
    return invalid_config(fmt::format("The secret of a tenant needs at least {} characters", kSecretBytesMin));
  return settings;
}

ConfigResult<> check_tenant_key(const std::string& key) {
  if (key.starts_with(kTopicDefault) && !TopicPolicy::has_key(key)) {
    if (find_topic_key(key.substr(kTopicDefault.size())) != nullptr) return {};
    return unknown_setting(fmt::format("Unknown setting {} of a tenant: a topic has no such key", key));
  }
  // Each part of the settings checks a key before its value.
  const auto parsed = TenantSettings::parse("any", {{key, ""}});
  if (!parsed && parsed.error().is_of_unknown_key) return parsed.error();
  return {};
}

ConfigResult<> check_tenant_name(std::string_view name) {
  const bool is_valid = !name.empty() && name.size() <= TenantSettings::kNameBytesMax && name.front() >= 'a' &&
                        std::ranges::all_of(name, is_name_letter);
  if (is_valid) return {};
  return invalid_config(fmt::format(
      "Invalid tenant name '{}': use at most {} lower-case letters, digits and dashes, and begin with a letter", name,
      TenantSettings::kNameBytesMax));
}

std::string tenant_prefix(std::string_view name, bool is_encrypted) {
  return std::string(name).append(is_encrypted ? kEncryptedMark : kPlainMark);
}

std::string_view encrypted_tenant_of(std::string_view stored) {
  const std::size_t end = stored.find('_');
  if (end == std::string_view::npos || !stored.substr(end).starts_with(kEncryptedMark)) return {};
  return check_tenant_name(stored.substr(0, end)) ? stored.substr(0, end) : std::string_view();
}

std::string host_of_node(std::string pattern, std::int32_t node) {
  if (const std::size_t at = pattern.find(TenantSettings::kNodeInHost); at != std::string::npos)
    pattern.replace(at, TenantSettings::kNodeInHost.size(), std::to_string(node));
  return pattern;
}

std::vector<std::string> tenant_listeners(const BrokerConfig& broker) {
  return split_list(to_upper(broker.value("muir.tenants.listeners").value_or("")));
}

std::map<std::string, ConfigMap, std::less<>> tenant_keys_in(const ConfigMap& file) {
  constexpr std::string_view kBeginning = "muir.tenant.";
  std::map<std::string, ConfigMap, std::less<>> tenants;
  for (const auto& [key, value] : file) {
    if (!key.starts_with(kBeginning)) continue;
    const std::size_t end = std::min(key.find('.', kBeginning.size()), key.size());
    const std::string name = key.substr(kBeginning.size(), end - kBeginning.size());
    tenants[name][key.substr(std::min(end + 1, key.size()))] = value;
  }
  return tenants;
}

}  // namespace muir::server
