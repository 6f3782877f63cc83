#include "server/config/listeners/client_login.h"

#include "auth/sasl/jaas.h"
#include "auth/sasl/scram_credential.h"
#include "server/config/files/config_text.h"
#include "server/config/files/login_config_file.h"
#include "server/config/keys/client_keys.h"

namespace muir::server {
namespace {

using Module = auth::JaasEntry::Module;

// Reads the login module of sasl.jaas.config, or else that of the file that KAFKA_OPTS names.
ConfigResult<auth::JaasEntry> read_login_module(const ClientKeys& from, Module module,
                                                const std::vector<std::string>& sections) {
  if (const auto line = from.optional("sasl.jaas.config")) {
    auto entry = auth::parse_jaas(*line);
    if (!entry) return invalid_config("sasl.jaas.config: " + entry.error());
    return std::move(*entry);
  }
  auto entry = LoginConfigFile::of_process().find(sections, module);
  if (!entry) return entry.error();
  if (!*entry)
    return invalid_config(
        "sasl.jaas.config is missing: set it to a login module for sasl.mechanism, which is GSSAPI by default. In the "
        "file of a node, the key is listener.name.LISTENER.MECHANISM.sasl.jaas.config");
  return std::move(**entry);
}

ConfigResult<ClientLogin> read_kerberos_login(const ClientKeys& from, const std::vector<std::string>& sections) {
  const auto entry = read_login_module(from, Module::kerberos, sections);
  if (!entry) return entry.error();
  if (entry->module != Module::kerberos)
    return invalid_config("sasl.jaas.config has no Krb5LoginModule, which sasl.mechanism=GSSAPI, the default, needs");
  const auto option = [&entry](std::string_view name) {
    const auto found = entry->options.find(name);
    return found == entry->options.end() ? std::string() : found->second;
  };
  ClientLogin login;
  login.mechanism = "GSSAPI";
  login.user = option("principal");
  if (to_lower(option("useKeyTab")) == "true") login.keytab = option("keyTab");
  if (!login.keytab.empty() && login.user.empty())
    return invalid_config("sasl.jaas.config has a keyTab without a principal");
  login.service_name = from.text("sasl.kerberos.service.name", option("serviceName"));
  if (login.service_name.empty())
    return invalid_config("sasl.kerberos.service.name is missing: the mechanism GSSAPI needs it");
  return login;
}

ConfigResult<ClientLogin> read_token_login(const ClientKeys& from, const std::vector<std::string>& sections) {
  const auto entry = read_login_module(from, Module::oauth_bearer, sections);
  if (!entry) return entry.error();
  if (entry->module != Module::oauth_bearer)
    return invalid_config("sasl.jaas.config has no OAuthBearerLoginModule, which sasl.mechanism=OAUTHBEARER needs");
  return ClientLogin{.mechanism = "OAUTHBEARER", .token_options = entry->options};
}

}  // namespace

ConfigResult<ClientLogin> read_client_login(const ConfigMap& keys, const std::vector<std::string>& sections) {
  const ClientKeys from{keys};
  ClientLogin login;
  login.mechanism = from.text("sasl.mechanism", "GSSAPI");
  if (login.mechanism == "GSSAPI") return read_kerberos_login(from, sections);
  if (login.mechanism == "OAUTHBEARER") return read_token_login(from, sections);
  const bool is_plain = login.mechanism == "PLAIN";
  if (!is_plain && !auth::parse_scram_mechanism(login.mechanism))
    return invalid_config("sasl.mechanism is " + login.mechanism +
                          ": use PLAIN, SCRAM-SHA-256, SCRAM-SHA-512, GSSAPI or OAUTHBEARER");
  const Module module = is_plain ? Module::plain : Module::scram;
  const auto entry = read_login_module(from, module, sections);
  if (!entry) return entry.error();
  const auto user = entry->options.find("username");
  const auto password = entry->options.find("password");
  if (entry->module != module || user == entry->options.end() || password == entry->options.end())
    return invalid_config("sasl.jaas.config has no login module with a username and a password for " + login.mechanism);
  // Cyrus SASL removes such blanks, and would log in another user.
  if (trim(user->second) != user->second)
    return invalid_config("the username in sasl.jaas.config begins or ends with a blank");
  login.user = user->second;
  login.password = password->second;
  return login;
}

}  // namespace muir::server
