#include "server/config/reconfiguration.h"

#include <algorithm>
#include <string_view>

#include <fmt/format.h>

#include "server/config/dynamic_config.h"
#include "server/config/files/config_text.h"
#include "server/config/keys/key_table.h"
#include "server/config/keys/tiered_retention.h"
#include "server/config/listener_values.h"
#include "server/config/listeners/listener_keys.h"
#include "server/config/protection.h"
#include "server/config/sasl_checks.h"
#include "wire/base/java_integer.h"

namespace muir::server {
namespace {

// Kafka hands the cause over in the place of a value, and clients have been shown the result ever since.
ConfigError refuse(std::string_view why) {
  return invalid_request(
      fmt::format("Invalid value org.apache.kafka.common.config.ConfigException: {} for configuration Invalid dynamic "
                  "configuration",
                  why));
}

bool has_listener_named(const std::vector<Endpoint>& listeners, const std::string& name) {
  return std::ranges::find(listeners, name, &Endpoint::listener_name) != listeners.end();
}

bool lists_listener(const BrokerConfig& config, std::string_view key, const std::string& name) {
  return std::ranges::count(split_list(to_upper(config.value(key).value_or(""))), name) > 0;
}

ConfigResult<> check_threads(std::string_view key, std::int64_t current, std::int64_t next) {
  if (next == current) return {};
  const auto what = fmt::format("Dynamic thread count update validation failed for {}={}", key, next);
  if (next <= 0) return refuse(what + ", value should be at least 1");
  if (next < current / 2)
    return refuse(fmt::format("{}, value should be at least half the current value {}", what, current));
  if (next > current * 2)
    return refuse(fmt::format("{}, value should not be greater than double the current value {}", what, current));
  return {};
}

ConfigResult<> check_cleaner(const BrokerConfig& current, const BrokerConfig& next) {
  const auto threads = next.log_cleaner_threads;
  if (threads == current.log_cleaner_threads) return {};
  if (threads < 1) return refuse("Log cleaner threads should be at least 1");
  if (threads < current.log_cleaner_threads / 2) {
    return refuse(fmt::format("Log cleaner threads cannot be reduced to less than half the current value {}",
                              current.log_cleaner_threads));
  }
  if (threads > current.log_cleaner_threads * 2) {
    return refuse(fmt::format("Log cleaner threads cannot be increased to more than double the current value {}",
                              current.log_cleaner_threads));
  }
  return {};
}

std::int64_t number(const BrokerConfig& config, std::string_view key) {
  return parse_number<std::int64_t>(config.value(key).value_or("")).value_or(-1);
}

// log.retention.ms, or what minutes or hours stand in for it; -1: for ever.
std::int64_t retention_ms(const BrokerConfig& config) {
  constexpr std::int64_t kMinute = 60'000;
  std::int64_t ms = number(config, "log.retention.hours") * 60 * kMinute;
  if (config.value("log.retention.minutes")) ms = number(config, "log.retention.minutes") * kMinute;
  if (config.value("log.retention.ms")) ms = number(config, "log.retention.ms");
  return ms < 0 ? -1 : ms;
}

ConfigResult<> check_log_limits(const BrokerConfig& next) {
  const auto checked =
      check_tiered_limits({"log.", "ms", retention_ms(next), number(next, "log.local.retention.ms"),
                           number(next, "log.remote.copy.lag.ms")},
                          {"log.", "bytes", number(next, "log.retention.bytes"),
                           number(next, "log.local.retention.bytes"), number(next, "log.remote.copy.lag.bytes")});
  if (!checked) return refuse(checked.error().message);
  return {};
}

// Of each listener with changed limits, as Kafka checks them: 0 is accepted in the file only.
ConfigResult<> check_connection_limits(const BrokerConfig& current, const BrokerConfig& next) {
  constexpr std::string_view kKeys[] = {"max.connections", "max.connection.creation.rate"};
  for (const Endpoint& listener : current.broker_listeners) {
    const auto of = [&](const BrokerConfig& config, std::string_view key) {
      return listener_int32(config, listener.listener_name, key);
    };
    if (std::ranges::all_of(kKeys, [&](std::string_view key) { return of(current, key) == of(next, key); })) continue;
    for (const std::string_view key : kKeys)
      if (const std::int32_t limit = of(next, key); limit <= 0) return refuse(fmt::format("Invalid {} {}", key, limit));
  }
  return {};
}

ConfigResult<> check_pools(const BrokerConfig& current, const BrokerConfig& next) {
  constexpr std::string_view kOfListeners = "num.network.threads";
  for (const Endpoint& listener : current.listeners) {
    auto threads = check_threads(kOfListeners, listener_int32(current, listener.listener_name, kOfListeners),
                                 listener_int32(next, listener.listener_name, kOfListeners));
    if (!threads) return threads;
  }
  for (const std::string_view key :
       {"num.io.threads", "num.replica.fetchers", "num.recovery.threads.per.data.dir", "background.threads",
        "remote.log.reader.threads", "remote.log.manager.copier.thread.pool.size",
        "remote.log.manager.expiration.thread.pool.size", "remote.log.manager.follower.thread.pool.size"})
    if (auto threads = check_threads(key, number(current, key), number(next, key)); !threads) return threads;
  return {};
}

// Kafka checks the listeners only if a key changes that concerns all of them.
bool listener_defaults_differ(const BrokerConfig& a, const BrokerConfig& b) {
  return std::ranges::any_of(broker_keys(), [&](const ConfigKey& key) {
    const bool is_of_listeners =
        key.scope == Scope::per_broker ? key.name != "cordoned.log.dirs" : changes_on_open_listener(key.name);
    return is_of_listeners && a.value(key.name) != b.value(key.name);
  });
}

// Returns the keys with the listener's prefix that Kafka reads only when it opens the listener.
ConfigMap keys_read_at_opening(const ConfigMap& keys, const std::string& listener) {
  const std::string prefix = ListenerKeys(keys, listener).name("");
  ConfigMap own;
  for (const auto& [name, value] : keys)
    if (name.starts_with(prefix) && !changes_on_open_listener(name.substr(prefix.size()))) own.emplace(name, value);
  return own;
}

std::string as_scala_set(const std::vector<Endpoint>& listeners) {
  std::vector<std::string> names;
  names.reserve(listeners.size());
  for (const Endpoint& listener : listeners) names.push_back(fmt::format("ListenerName({})", listener.listener_name));
  return fmt::format("Set({})", join(names, ", "));
}

ConfigResult<> check_removed_listener(const BrokerConfig& current, const BrokerConfig& next, const std::string& name) {
  if (has_listener_named(current.advertised_broker_listeners, name)) {
    return refuse(fmt::format("Advertised listeners '{}' must be a subset of listeners '{}'",
                              as_scala_set(current.advertised_broker_listeners), as_scala_set(next.listeners)));
  }
  if (!lists_listener(current, "muir.tenants.listeners", name)) return {};
  return invalid_request(fmt::format("muir.tenants.listeners names {}, which is not in listeners", name));
}

ConfigResult<> check_kept_listener(const BrokerConfig& current, const BrokerConfig& next, const Endpoint& listener) {
  const std::string& name = listener.listener_name;
  const ConfigMap wanted = keys_read_at_opening(next.effective(), name);
  // Kafka compares only with the file, so there an added listener with such keys blocks all further changes.
  if (wanted != keys_read_at_opening(current.given(), name) &&
      wanted != keys_read_at_opening(current.effective(), name)) {
    return refuse(
        fmt::format("Configs cannot be updated dynamically for existing listener ListenerName({}), restart broker or "
                    "create a new listener for update",
                    name));
  }
  if (current.listener_security_protocols.at(name) == listener.security_protocol) return {};
  return refuse(fmt::format("Security protocol cannot be updated for existing listener ListenerName({})", name));
}

ConfigResult<> check_listener_change(const BrokerConfig& current, const BrokerConfig& next) {
  if (!listener_defaults_differ(current, next)) return {};
  for (const Endpoint& listener : current.listeners) {
    if (has_listener_named(next.listeners, listener.listener_name)) continue;
    if (auto removed = check_removed_listener(current, next, listener.listener_name); !removed) return removed;
  }
  for (const Endpoint& listener : next.listeners) {
    auto checked = has_listener_named(current.listeners, listener.listener_name)
                       ? check_kept_listener(current, next, listener)
                       : check_added_listener(next, listener);
    if (!checked) return checked;
  }
  return {};
}

// Returns whether the setting of a listener says how tokens or passwords are verified.  Only the file may do that.
bool chooses_verification(std::string_view key, std::string_view value) {
  if (key.ends_with("sasl.jaas.config")) return value.find("oauth.") != value.npos;
  return key.find("sasl.oauthbearer.") != key.npos || key.find("muir.sasl.") != key.npos ||
         key.ends_with("sasl.server.callback.handler.class");
}

// Of a listener that is there only the stores can change.  Kafka stores the others too, without effect.
ConfigResult<> check_listener_settings(const BrokerConfig& current, const BrokerConfig& next) {
  constexpr std::string_view kFixed[] = {"ssl.client.auth", "ssl.cipher.suites", "ssl.enabled.protocols",
                                         "ssl.protocol", "ssl.principal.mapping.rules"};
  for (const Endpoint& listener : current.listeners) {
    const std::string& name = listener.listener_name;
    if (!speaks_tls(listener.security_protocol) || !has_listener_named(next.listeners, name)) continue;
    for (const std::string_view key : kFixed) {
      if (listener_value(current, name, key) == listener_value(next, name, key)) continue;
      return refuse(
          fmt::format("Configs cannot be updated dynamically for existing listener ListenerName({}), restart "
                      "broker or create a new listener for update: {}",
                      name, key));
    }
  }
  return {};
}

bool log_limits_differ(const BrokerConfig& a, const BrokerConfig& b) {
  for (const std::string_view key : {"log.local.retention.ms", "log.local.retention.bytes", "log.retention.bytes",
                                     "log.remote.copy.lag.ms", "log.remote.copy.lag.bytes"})
    if (a.value(key) != b.value(key)) return true;
  return retention_ms(a) != retention_ms(b);
}

}  // namespace

ConfigError refuse_stores(std::string_view exception, const ConfigError& why) {
  return refuse(
      fmt::format("Validation of dynamic config update of SSLFactory failed: {}: {}", exception, why.message));
}

bool is_fixed_listener(const BrokerConfig& file, const std::string& name) {
  return has_listener_named(file.controller_listeners, name) ||
         has_listener_named(file.advertised_broker_listeners, name) ||
         lists_listener(file, "muir.tenants.listeners", name) ||
         lists_listener(file, "muir.proxy.protocol.listeners", name);
}

BrokerConfig with_only_listener(BrokerConfig config, const Endpoint& listener) {
  config.listeners = {listener};
  std::erase_if(config.sasl_of_listener, [&](const auto& entry) { return entry.first != listener.listener_name; });
  return config;
}

ConfigResult<> check_added_listener(const BrokerConfig& config, const Endpoint& listener) {
  const std::string prefix = ListenerKeys(config.effective(), listener.listener_name).name("");
  for (const auto& [name, value] : config.this_broker()) {
    const bool is_own = name.starts_with(prefix);
    if (!is_own && !strip_listener_prefix(name).empty()) continue;
    if (const auto safe = check_protection({{name, value}}); !safe) return invalid_request(safe.error().message);
    if (auto literal = check_login_variables(config, name, value); !literal) return literal;
    if (is_own && chooses_verification(strip_listener_prefix(name), value))
      return invalid_request(name + " says how logins are verified, which only the file may do: set it there");
  }
  if (!speaks_sasl(listener.security_protocol)) return {};
  const auto claims = check_token_claims(with_only_listener(config, listener));
  if (!claims) return invalid_request(claims.error().message);
  return {};
}

ConfigResult<> check_reconfiguration(const BrokerConfig& current, const BrokerConfig& next) {
  if (auto limits = check_connection_limits(current, next); !limits) return limits;
  if (auto pools = check_pools(current, next); !pools) return pools;
  if (log_limits_differ(current, next)) {
    if (auto logs = check_log_limits(next); !logs) return logs;
  }
  if (auto cleaner = check_cleaner(current, next); !cleaner) return cleaner;
  if (auto listeners = check_listener_change(current, next); !listeners) return listeners;
  return check_listener_settings(current, next);
}

}  // namespace muir::server
