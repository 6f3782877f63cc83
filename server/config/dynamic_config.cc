#include "server/config/dynamic_config.h"

#include <algorithm>
#include <array>

#include <fmt/format.h>

#include "server/config/files/config_text.h"
#include "server/config/keys/key_table.h"
#include "server/config/keys/metric_reporters.h"
#include "server/config/keys/old_settings.h"
#include "server/config/protection.h"
#include "server/config/reconfiguration.h"

namespace muir::server {
namespace {

// TLS key material: changes dynamically, but only for a named listener.
constexpr std::array<std::string_view, 10> kOnlyByListener = {"ssl.key.password",
                                                              "ssl.keystore.certificate.chain",
                                                              "ssl.keystore.key",
                                                              "ssl.keystore.location",
                                                              "ssl.keystore.password",
                                                              "ssl.keystore.type",
                                                              "ssl.truststore.certificates",
                                                              "ssl.truststore.location",
                                                              "ssl.truststore.password",
                                                              "ssl.truststore.type"};

// Keys of a listener that may nevertheless be given for the whole cluster.
constexpr std::array<std::string_view, 3> kListenerClusterWide = {"max.connections", "max.connection.creation.rate",
                                                                  "num.network.threads"};

template <std::size_t N>
bool is_among(const std::array<std::string_view, N>& names, std::string_view name) {
  return std::ranges::find(names, name) != names.end();
}

bool is_read_only(std::string_view name) {
  const ConfigKey* key = find_broker_key(name);
  return key != nullptr && key->scope == Scope::read_only;
}

bool is_security_without_listener(std::string_view name) { return is_among(kOnlyByListener, name); }

bool is_for_one_broker(std::string_view name) {
  const std::string_view of_listener = strip_listener_prefix(name);
  if (!of_listener.empty()) return !is_among(kListenerClusterWide, of_listener);
  const ConfigKey* key = find_broker_key(name);
  return key != nullptr && key->scope == Scope::per_broker;
}

// A dynamic value by the row of its key, or of the key behind a listener's prefix.  Unknown keys have no row to break.
ConfigResult<> check_type(const std::string& name, const std::string& value) {
  if (name == kReporterAllowListKey) {
    if (const auto patterns = parse_allow_list(value); !patterns) return patterns.error();
  }
  const std::string_view of_listener = strip_listener_prefix(name);
  const ConfigKey* key = find_broker_key(of_listener.empty() ? std::string_view(name) : of_listener);
  if (key == nullptr || key->scope == Scope::read_only) return {};
  const auto parsed = parse_value(*key, value);
  if (!parsed) return parsed.error();
  return {};
}

using Predicate = bool (*)(std::string_view);

ConfigResult<> refuse_any(const ConfigMap& wanted, Predicate refused, std::string_view why) {
  std::vector<std::string> names;
  for (const auto& [name, value] : wanted)
    if (refused(name)) names.push_back(name);
  if (names.empty()) return {};
  return invalid_request(fmt::format("{}: [{}]", why, join(names, ", ")));
}

ConfigError as_request_error(ConfigError error) {
  error.kind = ConfigError::Kind::invalid_request;
  return error;
}

ConfigResult<> check_each(const ConfigMap& wanted, bool for_this_broker) {
  const auto dynamic = refuse_any(wanted, is_read_only, "Cannot update these configs dynamically");
  if (!dynamic) return dynamic;
  const auto by_listener =
      refuse_any(wanted, is_security_without_listener,
                 "These security configs can be dynamically updated only per-listener using the listener prefix");
  if (!by_listener) return by_listener;
  for (const auto& [name, value] : wanted) {
    const auto typed = check_type(name, value);
    if (!typed) return as_request_error(typed.error());
  }
  if (for_this_broker) return {};
  return refuse_any(wanted, is_for_one_broker,
                    "Cannot update these configs at default cluster level, broker id must be specified");
}

// Returns whether `value` has a variable of a provider that the file or the dynamic settings name.
bool names_provider(const BrokerConfig& config, const std::string& value) {
  for (const ConfigMap* const layer : {&config.given(), &config.effective()}) {
    const auto providers = layer->find("config.providers");
    if (providers == layer->end()) continue;
    for (const std::string& provider : split_list(providers->second))
      if (value.find(fmt::format("${{{}:", provider)) != std::string::npos) return true;
  }
  return false;
}

}  // namespace

bool changes_on_open_listener(std::string_view key) {
  return is_among(kOnlyByListener, key) || is_among(kListenerClusterWide, key);
}

ConfigResult<> check_login_variables(const BrokerConfig& config, const std::string& name, const std::string& value) {
  if (!name.ends_with("sasl.jaas.config") || !names_provider(config, value)) return {};
  return invalid_request(
      fmt::format("{} has a variable, and config providers replace variables only in the file: set the key there, or "
                  "give the value",
                  name));
}

ConfigResult<> validate_broker_configs(const BrokerConfig& config, const ConfigMap& wanted, bool for_this_broker) {
  const auto each = check_each(wanted, for_this_broker);
  if (!each) return each;
  // Together with the rest of this broker's configuration they must make sense, without the clamping of a start-up.
  const auto whole = for_this_broker ? config.would_be(config.cluster_defaults(), wanted)
                                     : config.would_be(wanted, config.this_broker());
  if (!whole) return as_request_error(whole.error());
  const auto protection = check_protection(wanted);
  if (!protection) return as_request_error(protection.error());
  const ConfigMap& stored = for_this_broker ? config.this_broker() : config.cluster_defaults();
  for (const auto& [name, value] : wanted) {
    if (const auto at = stored.find(name); at != stored.end() && at->second == value) continue;
    if (auto literal = check_login_variables(*whole, name, value); !literal) return literal;
  }
  return check_reconfiguration(config, *whole);
}

ConfigMap keep_what_is_allowed(ConfigMap stored, bool for_this_broker, std::vector<std::string>& warnings) {
  const auto drop = [&](const std::string& name, const std::string& value, std::string_view why) {
    const ConfigKey* key = find_broker_key(name);
    const bool hidden = key == nullptr || key->sensitive();
    warnings.push_back(
        fmt::format("The dynamic configuration {}={} has no effect: {}", name, hidden ? "[hidden]" : value, why));
    return true;
  };
  for (auto& [name, value] : stored) value = raised_value(name, value).value_or(value);
  std::erase_if(stored, [&](const auto& entry) {
    const auto& [name, value] = entry;
    const auto typed = check_type(name, value);
    if (!typed) return drop(name, value, "its value is invalid");
    if (is_read_only(name)) return drop(name, value, "it is read when the broker starts");
    if (is_security_without_listener(name)) return drop(name, value, "it needs the prefix of a listener");
    if (!for_this_broker && is_for_one_broker(name)) return drop(name, value, "it can only be set for a single broker");
    return false;
  });
  if (const auto protection = check_protection(stored); !protection) warnings.push_back(protection.error().message);
  return stored;
}

}  // namespace muir::server
