#include "server/process/migration/settings_check.h"

#include <algorithm>
#include <map>
#include <utility>

#include <fmt/format.h>
#include <re2/re2.h>

#include "server/config/authorizer_config.h"
#include "server/config/files/config_providers.h"
#include "server/config/files/config_text.h"
#include "server/config/files/properties.h"
#include "server/config/ineffective_keys.h"
#include "server/config/keys/key_table.h"
#include "server/config/listener_config.h"
#include "server/config/listeners/listener_keys.h"
#include "server/config/listeners/sasl_listener.h"
#include "server/config/protection.h"
#include "server/process/migration/remedies.h"

namespace muir::server::migration {
namespace {

constexpr const char* kProviders = "config.providers";
constexpr const char* kMechanisms = "sasl.enabled.mechanisms";
constexpr const char* kInterBrokerMechanism = "sasl.mechanism.inter.broker.protocol";
// Replaces a mechanism that is refused.  It needs no other setting.
constexpr const char* kStandIn = "SCRAM-SHA-512";
constexpr const char* kCorrectIt = "Correct the settings as the message says.";

// Returns the keys that define one provider.
ConfigMap keys_of_provider(const ConfigMap& keys, const std::string& name) {
  ConfigMap own;
  const std::string prefix = fmt::format("{}.{}.", kProviders, name);
  for (const auto& entry : keys)
    if (entry.first.starts_with(prefix)) own.insert(entry);
  return own;
}

// Reports the config providers that are refused.  Returns the keys that define the others.
ConfigMap check_providers(const ConfigMap& keys, Findings& findings) {
  ConfigMap usable;
  std::vector<std::string> names;
  std::vector<Finding> refused;
  for (const std::string& name : split_list(setting_or(keys, kProviders))) {
    const ConfigMap own = keys_of_provider(keys, name);
    ConfigMap probe = own;
    probe[kProviders] = name;
    const auto loaded = resolve_variables(probe, process_sources());
    if (loaded) {
      names.push_back(name);
      usable.insert(own.begin(), own.end());
      continue;
    }
    std::vector<std::string> users;
    for (const auto& [key, value] : keys)
      if (value.find(fmt::format("${{{}:", name)) != std::string::npos) users.push_back(key);
    Finding& finding = refused.emplace_back(
        Finding{Level::stops_start, fmt::format("{}.{}.class", kProviders, name), loaded.error().message,
                users.empty() ? "No key uses this provider."
                              : fmt::format("Take the values of {} from files, the environment or Kubernetes Secrets, "
                                            "whose providers are built in.",
                                            join(users, ", "))});
    for (const auto& entry : own) finding.remove.push_back(entry.first);
  }
  usable[kProviders] = join(names, ",");
  for (Finding& finding : refused) {
    finding.set[kProviders] = usable[kProviders];
    findings.add(std::move(finding));
  }
  return usable;
}

// Many keys name the same Secret, and an API server that hangs would delay each of them.
ConfigSources reading_resources_once() {
  using Results = std::map<std::pair<kubernetes::ResourceKind, std::string>, kubernetes::DataResult>;
  ConfigSources sources = process_sources();
  sources.resource = [read = sources.resource, results = Results()](kubernetes::ResourceKind kind,
                                                                    const std::string& path) mutable {
    const std::pair name(kind, path);
    if (!results.contains(name)) results.emplace(name, read(kind, path));
    return results.at(name);
  };
  return sources;
}

// Reads the file as far as possible after read_settings() has failed: each variable is resolved on its own.
std::optional<ConfigMap> read_key_by_key(const ConfigurationSource& source, Findings& findings) {
  const auto text = read_named_file(*source.file);
  if (!text) return std::nullopt;
  const auto parsed = parse_properties(*text);
  if (!parsed) return std::nullopt;
  auto keys = with_overrides(*parsed, source.overrides);
  if (!keys) return std::nullopt;
  const ConfigMap providers = check_providers(*keys, findings);
  std::erase_if(*keys, [](const auto& entry) { return entry.first.starts_with(kProviders); });
  const ConfigSources sources = reading_resources_once();
  for (auto& [key, value] : *keys) {
    ConfigMap one = providers;
    one[key] = value;
    if (findings.require(resolve_variables(one, sources), key, "Make the file or Secret readable for Muir's user."))
      value = one[key];
  }
  return std::move(*keys);
}

std::optional<ConfigMap> read_keys(const ConfigurationSource& source, Findings& findings) {
  auto read = read_settings(source);
  if (read) {
    for (const std::string& warning : read->given.warnings)
      findings.add({Level::needs_change, subject_of(source), warning});
    return std::move(read->given.keys);
  }
  auto keys = source.env_config ? std::nullopt : read_key_by_key(source, findings);
  if (!findings.has(Level::stops_start)) findings.require(read, subject_of(source), kCorrectIt);
  return keys;
}

// Reports and removes each key that is refused whatever the other keys are.
void remove_refused_keys(ConfigMap& keys, Findings& findings) {
  std::erase_if(keys, [&](const auto& entry) {
    const auto& [name, value] = entry;
    if (has_variable(value)) {
      findings.add({Level::needs_change, name, "A variable in this setting has no value here, and stays as it is.",
                    "Give Muir and this check the environment and the files that the Java process has."});
    }
    const auto supported = check_protection({{name, value}});
    if (supported) return false;
    Finding finding{Level::stops_start, name, supported.error().message, remedy_for_key(name)};
    if (name == "authorizer.class.name")
      finding.set[name] = kStandardAuthorizer;
    else
      finding.remove.push_back(name);
    findings.add(std::move(finding));
    return true;
  });
}

// Reports and removes each key whose value is not allowed.
void remove_invalid_values(ConfigMap& keys, Findings& findings) {
  std::erase_if(keys, [&](const auto& entry) {
    const std::string_view of_listener = strip_listener_prefix(entry.first);
    const ConfigKey* const row = find_broker_key(of_listener.empty() ? entry.first : of_listener);
    return row != nullptr && !findings.require(parse_value(*row, entry.second), entry.first,
                                               "Correct the value. Kafka 4.4 has the same rule.");
  });
}

// Loads the configuration as if every SASL listener had a mechanism that cannot fail.
ConfigResult<BrokerConfig> load_without_logins(ConfigMap keys) {
  std::erase_if(keys, [](const auto& entry) {
    return entry.first.ends_with(kMechanisms) || entry.first.ends_with("sasl.jaas.config");
  });
  keys[kMechanisms] = keys[kInterBrokerMechanism] = kStandIn;
  return BrokerConfig::load(std::move(keys));
}

ConfigResult<> try_mechanism(const KeyValues& values, ConfigMap keys, const Endpoint& listener,
                             const std::string& mechanism) {
  keys[ListenerKeys(keys, listener.listener_name).name(kMechanisms)] = mechanism;
  BrokerConfig config;
  config.listeners = {listener};
  std::vector<std::string> warnings;
  return read_sasl_listeners(values, keys, config, warnings);
}

// Reports the mechanisms of a listener that are refused, and takes them out of `keys`.
void remove_refused_mechanisms(const BrokerConfig& config, const Endpoint& listener, ConfigMap& keys,
                               Findings& findings) {
  const auto values = KeyValues::parse(broker_keys(), config.effective());
  CHECK(values);  // BrokerConfig::load() has read the same keys.
  const ListenerKeys own(keys, listener.listener_name);
  const std::string* const enabled = own.find(kMechanisms);
  std::vector<std::string> usable;
  std::vector<std::string> refused;
  for (const std::string& mechanism : split_list(enabled == nullptr ? "GSSAPI" : *enabled)) {
    const bool works = findings.require(try_mechanism(*values, keys, listener, mechanism),
                                        own.name(to_lower(mechanism)), remedy_for_mechanism(mechanism, own));
    (works ? usable : refused).push_back(mechanism);
  }
  if (refused.empty()) return;
  const bool is_inter_broker = listener.listener_name == config.inter_broker_listener_name &&
                               std::ranges::count(refused, setting_or(keys, kInterBrokerMechanism, "GSSAPI")) > 0;
  if (usable.empty()) {
    usable.emplace_back(kStandIn);
    keys.erase(own.name(to_lower(kStandIn) + ".sasl.jaas.config"));
  }
  keys[own.name(kMechanisms)] = join(usable, ",");
  if (is_inter_broker) keys[kInterBrokerMechanism] = usable.front();
}

std::optional<BrokerConfig> load_usable(ConfigMap keys, const std::string& file, Findings& findings) {
  if (auto whole = BrokerConfig::load(keys)) return std::move(*whole);
  remove_invalid_values(keys, findings);
  const auto plain = load_without_logins(keys);
  if (!findings.require(plain, file, kCorrectIt)) return std::nullopt;
  for (const Endpoint& listener : plain->listeners)
    if (speaks_sasl(listener.security_protocol)) remove_refused_mechanisms(*plain, listener, keys, findings);
  auto config = BrokerConfig::load(std::move(keys));
  if (!findings.require(config, file, kCorrectIt)) return *plain;
  return std::move(*config);
}

// A line of a PEM key or of a JAAS setting that lacks its backslash is read as a key.
void hide_what_is_no_key(std::vector<std::string>& names) {
  static const re2::RE2 kKey(R"(([a-z]+|[\w-]+(\.[\w-]+)+)( \(.*\))?)");
  for (std::string& name : names)
    if (!re2::RE2::FullMatch(name, kKey)) name = "[hidden]";
}

void report_warnings(const BrokerConfig& config, const std::string& file, Findings& findings) {
  const auto ineffective = name_ineffective_keys(config);
  for (const std::string& warning : config.warnings())
    if (warning != ineffective) findings.add({Level::needs_change, file, warning});
}

}  // namespace

std::string subject_of(const ConfigurationSource& source) { return source.file.value_or("the environment"); }

bool has_variable(const std::string& value) {
  static const re2::RE2 kVariable(R"(\$\{[^}:]+:[^}]+\})");
  return re2::RE2::PartialMatch(value, kVariable);
}

void check_effects(const BrokerConfig& config, const ConfigMap& keys, const std::string& origin, Findings& findings) {
  IneffectiveKeys ineffective = find_ineffective_keys(config, keys);
  hide_what_is_no_key(ineffective.unknown);
  const auto report = [&](Level level, const std::vector<std::string>& names, std::string why, std::string remedy) {
    if (!names.empty()) findings.add({level, join(names, ", ") + origin, std::move(why), std::move(remedy)});
  };
  for (const std::string& name : ineffective.foreign_classes) {
    report(Level::needs_change, {name}, fmt::format("{} names a Java class, which is not loaded.", keys.at(name)),
           remedy_for_key(name));
  }
  for (const KeyFamily& family : key_families()) {
    std::vector<std::string> names;
    for (auto* const list : {&ineffective.unused, &ineffective.unknown}) {
      std::erase_if(*list, [&](const std::string& name) {
        if (name.starts_with(family.prefix)) names.push_back(name.substr(0, name.find(" (")));
        return name.starts_with(family.prefix);
      });
    }
    report(family.level, names, std::string(family.found), std::string(family.remedy));
  }
  report(Level::no_effect, ineffective.unused, "Muir does not use these keys of Kafka.",
         "None. Keep them for the way back.");
  report(Level::no_effect, ineffective.unknown, "Kafka 4.4 has no such keys, and Muir ignores them too.",
         "Check the spelling, and whether a plug-in of the Java node reads them.");
  report(Level::no_effect, ineffective.no_listener, "This node has no such listener.", "None.");
  report(Level::no_effect, ineffective.not_of_listener, "These keys cannot be set for a single listener.", "None.");
  report(Level::no_effect, ineffective.feature_is_off,
         "The protocol, mechanism or feature of these keys is not enabled.", "None.");
}

std::optional<UsableSettings> check_settings(const ConfigurationSource& source, Findings& findings) {
  auto keys = read_keys(source, findings);
  if (!keys) return std::nullopt;
  remove_refused_keys(*keys, findings);
  if (!keys->contains("process.roles")) {
    std::vector<std::string> overrides = source.overrides;
    overrides.emplace_back("config.providers=");  // They have been reported.
    findings.require(load_configuration({source.file, std::move(overrides), source.env_config}), "process.roles",
                     remedy_for_key(keys->contains("zookeeper.connect") ? "zookeeper.connect" : "process.roles"));
    return std::nullopt;
  }
  auto config = load_usable(*keys, subject_of(source), findings);
  if (!config) return std::nullopt;
  report_warnings(*config, subject_of(source), findings);
  check_effects(*config, *keys, "", findings);
  return UsableSettings{std::move(*config), setting_or(*keys, kInterBrokerMechanism, "GSSAPI")};
}

}  // namespace muir::server::migration
