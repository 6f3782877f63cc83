#include "server/config/listeners/sasl_listener.h"

#include <algorithm>
#include <array>
#include <memory>
#include <ranges>
#include <utility>

#include <fmt/format.h>

#include "server/config/files/config_text.h"
#include "server/config/files/login_config_file.h"
#include "server/config/listeners/listener_keys.h"
#include "server/config/listeners/sasl_kerberos.h"
#include "server/config/listeners/sasl_oauth.h"
#include "server/config/listeners/sasl_plain_verifier.h"
#include "server/config/listeners/sasl_strimzi.h"

namespace muir::server {
namespace {

using Module = auth::JaasEntry::Module;

struct KnownMechanism {
  std::string_view name;
  Module module;
};
constexpr std::array kKnownMechanisms{
    KnownMechanism{"PLAIN", Module::plain},
    KnownMechanism{"GSSAPI", Module::kerberos},
    KnownMechanism{"OAUTHBEARER", Module::oauth_bearer},
    KnownMechanism{"SCRAM-SHA-256", Module::scram},
    KnownMechanism{"SCRAM-SHA-512", Module::scram},
};

ConfigError unprotected_listener(std::string message) { return {ConfigError::Kind::unprotected, std::move(message)}; }

std::vector<std::string> sections_of(const ListenerKeys& keys) {
  return {keys.listener() + ".KafkaServer", "KafkaServer"};
}

// Kafka starts with a JAAS file that has no module for PLAIN.  An unknown module may be the one that has the users.
bool has_only_other_mechanisms(const ListenerKeys& keys) {
  const LoginConfigFile& file = LoginConfigFile::of_process();
  return file.is_named() && file.unknown_modules(sections_of(keys)).empty();
}

ConfigResult<std::optional<auth::JaasEntry>> read_jaas(const ListenerKeys& keys, const KnownMechanism& mechanism,
                                                       bool is_needed) {
  const std::string key = to_lower(mechanism.name) + ".sasl.jaas.config";
  const std::string* text = keys.find(key);
  if (text == nullptr && !is_needed) return std::optional<auth::JaasEntry>();
  if (text == nullptr) return LoginConfigFile::of_process().find(sections_of(keys), mechanism.module);
  auto entry = auth::parse_jaas(*text);
  if (!entry) return invalid_config(fmt::format("{} is not valid: {}", keys.name(key), entry.error()));
  if (entry->module != mechanism.module)
    return invalid_config(
        fmt::format("{} is not valid: its login module is not the one for {}", keys.name(key), mechanism.name));
  return std::optional(std::move(*entry));
}

// user_<name>="<password>"; the module's own `username` and `password` are what a broker says to another.
auth::PlainUsers plain_users(const auth::JaasEntry& jaas) {
  constexpr std::string_view kPrefix = "user_";
  auth::PlainUsers users;
  for (const auto& [name, password] : jaas.options)
    if (name.starts_with(kPrefix)) users.emplace(name.substr(kPrefix.size()), password);
  return users;
}

bool is_listener_of_tenants(const ConfigMap& effective, const std::string& listener) {
  const auto names = effective.find("muir.tenants.listeners");
  return names != effective.end() && std::ranges::count(split_list(to_upper(names->second)), listener) > 0;
}

ConfigResult<> read_plain(const ListenerKeys& keys, const ListenerKeys& file_keys,
                          const SaslListenerConfig::Mechanism& plain, bool has_tenants, SaslListenerConfig& to,
                          std::vector<std::string>& warnings) {
  auto verifier = read_plain_verifier(file_keys, warnings);
  if (!verifier) return verifier.error();
  to.plain_verifier = std::move(*verifier);
  if (plain.strimzi && to.plain_verifier)
    return invalid_config(
        fmt::format("{} cannot have both muir.sasl.plain.verifier and Strimzi's OAuth handler", keys.name("plain")));
  if (plain.strimzi) return {};
  const bool has_no_users = !plain.jaas && !to.plain_verifier && !has_tenants;
  if (has_no_users && has_only_other_mechanisms(keys))
    warnings.push_back(fmt::format(
        "Listener {} accepts no PLAIN login: its section of the JAAS file has no PlainLoginModule", keys.listener()));
  else if (has_no_users)
    return invalid_config(
        fmt::format("{} must be set, or KAFKA_OPTS must name a JAAS file: the users of PLAIN are defined there. "
                    "A listener in muir.tenants.listeners needs neither",
                    keys.name("plain.sasl.jaas.config")));
  if (plain.jaas) to.plain_users = plain_users(*plain.jaas);
  return {};
}

// `keys` are those of the file, because a request must not make a broker read its files.  Earlier releases ignored the
// trust store, so one that cannot be read does not stop the start.
std::string issuer_authorities(const ListenerKeys& keys, std::vector<std::string>& warnings) {
  const auto jaas = read_jaas(keys, {"OAUTHBEARER", Module::oauth_bearer}, true);
  auto trusted = jaas && *jaas ? read_issuer_authorities((*jaas)->options) : std::string();
  if (trusted) return std::move(*trusted);
  warnings.push_back(
      fmt::format("Listener {} ignores ssl.truststore.* and trusts the system's CAs for its token issuer: {}",
                  keys.listener(), trusted.error().message));
  return {};
}

// Tenants have their own users and issuers, so a listener that `has_tenants` needs none.
ConfigResult<> read_mechanism(const ListenerKeys& keys, const ListenerKeys& file_keys, const std::string& name,
                              bool has_tenants, SaslListenerConfig& to, std::vector<std::string>& warnings) {
  const auto known = std::ranges::find(kKnownMechanisms, name, &KnownMechanism::name);
  if (known == kKnownMechanisms.end())
    return unprotected_listener(
        fmt::format("sasl.enabled.mechanisms={} is not supported by this version: the supported mechanisms are {}",
                    name, fmt::join(std::views::transform(kKnownMechanisms, &KnownMechanism::name), ", ")));
  const bool needs_jaas =
      known->module == Module::plain || known->module == Module::kerberos || names_strimzi_handler(keys, name);
  auto jaas = read_jaas(keys, *known, needs_jaas);
  if (!jaas) return jaas.error();
  const auto max_reauth = keys.milliseconds(name, "connections.max.reauth.ms");
  if (!max_reauth) return max_reauth.error();
  SaslListenerConfig::Mechanism mechanism{std::move(*jaas), *max_reauth};
  if (names_strimzi_handler(keys, name)) {
    auto handler = read_strimzi_handler(keys, name, mechanism.jaas, warnings);
    if (!handler) return handler.error();
    mechanism.strimzi = std::move(*handler);
  }
  if (known->module == Module::plain) {
    if (auto plain = read_plain(keys, file_keys, mechanism, has_tenants, to, warnings); !plain) return plain;
  }
  if (known->module == Module::kerberos) {
    auto kerberos = read_kerberos(keys, name, mechanism.jaas);
    if (!kerberos) return kerberos.error();
    to.kerberos = std::move(*kerberos);
  }
  const bool has_issuer = file_keys.find(name, "sasl.oauthbearer.jwks.endpoint.url") != nullptr;
  if (known->module == Module::oauth_bearer && !mechanism.strimzi && (has_issuer || !has_tenants)) {
    auto oauth = read_oauth(file_keys, name, warnings);
    if (!oauth) return oauth.error();
    to.oauth = std::move(*oauth);
    if (to_lower(to.oauth->jwks_url).starts_with("https:"))
      to.oauth->trusted_pem = issuer_authorities(file_keys, warnings);
  }
  to.enabled.push_back(name);
  to.mechanisms[name] = std::move(mechanism);
  return {};
}

ConfigResult<std::vector<std::string>> enabled_mechanisms(const KeyValues& values, const ListenerKeys& keys) {
  const std::string* text = keys.find("sasl.enabled.mechanisms");
  auto names = text == nullptr ? values.list("sasl.enabled.mechanisms") : split_list(*text);
  if (names.empty()) return invalid_config("sasl.enabled.mechanisms must name a mechanism for " + keys.name("*"));
  return names;
}

}  // namespace

ConfigResult<SaslListenerConfig> read_sasl_listener(const KeyValues& values, const ConfigMap& effective,
                                                    const ConfigMap& file, const Endpoint& endpoint,
                                                    std::vector<std::string>& warnings) {
  SaslListenerConfig listener;
  const ListenerKeys keys(effective, endpoint.listener_name), file_keys(file, endpoint.listener_name);
  listener.failure_delay = values.milliseconds("connection.failed.authentication.delay.ms");
  const auto names = enabled_mechanisms(values, keys);
  if (!names) return names.error();
  const bool has_tenants = is_listener_of_tenants(effective, endpoint.listener_name);
  for (const std::string& name : *names) {
    const auto read = read_mechanism(keys, file_keys, name, has_tenants, listener, warnings);
    if (!read) return read.error();
  }
  return listener;
}

}  // namespace muir::server
