#include "server/config/container/bitnami_sasl.h"

#include <algorithm>

#include <fmt/format.h>

#include "server/config/container/bitnami_listeners.h"
#include "server/config/files/config_text.h"

namespace muir::server {
namespace {

using Role = BitnamiListener::Role;

constexpr const char* kUsers = "KAFKA_CLIENT_USERS";
constexpr const char* kPasswords = "KAFKA_CLIENT_PASSWORDS";
constexpr const char* kMechanisms = "KAFKA_CFG_SASL_ENABLED_MECHANISMS";

struct User {
  std::string name;
  std::string password;
};

// The parts between commas, semicolons and blanks.
std::vector<std::string> words(const std::string& text) {
  constexpr std::string_view kSeparators = ",; \t\n";
  std::vector<std::string> found;
  for (std::size_t begin = 0; (begin = text.find_first_not_of(kSeparators, begin)) != std::string::npos;) {
    const auto end = std::min(text.find_first_of(kSeparators, begin), text.size());
    found.push_back(text.substr(begin, end - begin));
    begin = end;
  }
  return found;
}

ConfigResult<std::vector<User>> client_users(const Environment& environment) {
  const auto passwords = words(value_of(environment, kPasswords));
  if (passwords.empty()) return std::vector<User>{};
  const auto names = words(value_of(environment, kUsers, "user"));
  if (names.size() != passwords.size())
    return invalid_config(fmt::format(
        "{} has {} users, and {} has {} passwords: each user needs one. Commas, semicolons and blanks separate them",
        kUsers, names.size(), kPasswords, passwords.size()));
  std::vector<User> users;
  users.reserve(names.size());
  for (std::size_t i = 0; i < names.size(); ++i) users.push_back({names[i], passwords[i]});
  return users;
}

// The user that brokers or controllers log in as; none without a password.
std::vector<User> own_user(const Environment& environment, Role role) {
  if (role == Role::client) return {};
  const bool is_controller = role == Role::controller;
  const std::string prefix = is_controller ? "KAFKA_CONTROLLER_" : "KAFKA_INTER_BROKER_";
  const std::string password = value_of(environment, prefix + "PASSWORD");
  if (password.empty()) return {};
  return {{value_of(environment, prefix + "USER", is_controller ? "controller_user" : "user"), password}};
}

std::string in_quotes(std::string_view text) {
  std::string out = "\"";
  for (const char c : text) {
    if (c == '"' || c == '\\') out += '\\';
    out += c;
  }
  return out + "\"";
}

std::string login_module(std::string_view mechanism, const std::vector<User>& own, std::vector<User> users) {
  const bool is_plain = mechanism == "PLAIN";
  std::string module = is_plain ? "org.apache.kafka.common.security.plain.PlainLoginModule required"
                                : "org.apache.kafka.common.security.scram.ScramLoginModule required";
  for (const User& user : own)
    module += fmt::format(" username={} password={}", in_quotes(user.name), in_quotes(user.password));
  users.insert(users.end(), own.begin(), own.end());
  for (const User& user : users)
    if (is_plain) module += fmt::format(" user_{}={}", user.name, in_quotes(user.password));
  return module + ";";
}

bool has_own_users(std::string_view mechanism) { return mechanism == "PLAIN" || mechanism.starts_with("SCRAM-"); }

void add_scram(const std::vector<std::string>& mechanisms, const std::vector<User>& users,
               std::vector<std::string>& add_scram) {
  for (const std::string& mechanism : mechanisms)
    for (const User& user : users) {
      std::string entry = fmt::format("{}=[name={},password={}]", mechanism, user.name, user.password);
      const bool is_new = std::ranges::find(add_scram, entry) == add_scram.end();
      if (mechanism.starts_with("SCRAM-") && is_new) add_scram.push_back(std::move(entry));
    }
}

// Returns whether a mounted JAAS file has the users.  Fails if the broker would not read it.
ConfigResult<bool> has_jaas_file(const Environment& environment, const ContainerFiles& files) {
  constexpr std::string_view kOption = "-Djava.security.auth.login.config=";
  std::string file = value_of(environment, "KAFKA_MOUNTED_CONF_DIR", "/bitnami/kafka/config") + "/kafka_jaas.conf";
  if (!files.exists(file)) file = "/opt/bitnami/kafka/config/kafka_jaas.conf";
  if (!files.exists(file)) return false;
  if (value_of(environment, "KAFKA_OPTS").find(kOption) != std::string::npos) return true;
  return invalid_config(
      fmt::format("{0} would be ignored: add {1}{0} to KAFKA_OPTS, or remove the file", file, kOption));
}

}  // namespace

ConfigResult<std::vector<std::string>> bitnami_scram_users(const Environment& environment, const ConfigMap& keys) {
  const auto clients = client_users(environment);
  if (!clients) return clients.error();
  const auto mechanisms = [&keys](std::string_view key) { return split_list(setting_or(keys, key)); };
  std::vector<std::string> users;
  add_scram(mechanisms("sasl.enabled.mechanisms"), *clients, users);
  add_scram(mechanisms("sasl.mechanism.inter.broker.protocol"), own_user(environment, Role::inter_broker), users);
  add_scram(mechanisms("sasl.mechanism.controller.protocol"), own_user(environment, Role::controller), users);
  return users;
}

ConfigResult<> add_bitnami_sasl(const Environment& environment, const ContainerFiles& files,
                                EnvironmentSettings& settings) {
  const std::string enabled = value_of(environment, kMechanisms, "PLAIN,SCRAM-SHA-256,SCRAM-SHA-512");
  const std::string of_controllers = value_of(environment, "KAFKA_CFG_SASL_MECHANISM_CONTROLLER_PROTOCOL", enabled);
  const auto clients = client_users(environment);
  if (!clients) return clients.error();
  for (const BitnamiListener& listener : bitnami_listeners(environment)) {
    if (!speaks_sasl(listener.protocol)) continue;
    const auto has_file = has_jaas_file(environment, files);
    if (!has_file) return has_file.error();
    const bool is_controllers = listener.role == Role::controller;
    const std::string& mechanisms = is_controllers ? of_controllers : enabled;
    const std::vector<User> own = own_user(environment, listener.role);
    const std::vector<User> users = is_controllers ? std::vector<User>{} : *clients;
    auto added = settings.lines.add(kMechanisms, listener.setting("sasl.enabled.mechanisms"), mechanisms);
    for (const std::string& mechanism : split_list(mechanisms)) {
      if (!added || *has_file || !has_own_users(mechanism)) continue;
      const std::string key = listener.setting(to_lower(mechanism) + ".sasl.jaas.config");
      added = settings.lines.add_literal(kPasswords, key, login_module(mechanism, own, users));
    }
    if (!added) return added;
    add_scram(split_list(mechanisms), users, settings.add_scram);
    add_scram(split_list(mechanisms), own, settings.add_scram);
  }
  return {};
}

}  // namespace muir::server
