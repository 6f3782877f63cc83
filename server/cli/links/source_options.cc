#include "server/cli/links/source_options.h"

#include <fmt/format.h>

#include "server/cli/command_line/printable_text.h"
#include "server/cli/commands/verbs.h"
#include "server/cli/target/client_properties.h"
#include "server/config/keys/client_keys.h"
#include "wire/base/read_file.h"

namespace muir::server {
namespace {

// A backslash in a secret is an escape for Java, but not for librdkafka.
ClientResult<ClientProperties> read_source_file(const std::string& file) {
  ClientProperties native;
  if (native.add_kcat_file(file) && !native.keys().contains("config.providers") &&
      !native.keys().contains("sasl.jaas.config")) {
    for (const char* const key : {"sasl.password", "ssl.key.location", "sasl.oauthbearer.client.secret"})
      if (native.keys().contains(key)) return native;
  }
  ClientProperties java;
  if (const auto added = java.add_java_file(file); !added) return added.error();
  return java;
}

void translate_oidc(ClientProperties& client) {
  if (!client.take_one_of("sasl.oauthbearer.method", {"oidc"})) return;
  const std::string package = "org.apache.kafka.common.security.oauthbearer.";
  client.add({{"sasl.jaas.config", package + "OAuthBearerLoginModule required;"},
              {"sasl.login.callback.handler.class", package + "OAuthBearerLoginCallbackHandler"},
              {"sasl.oauthbearer.client.credentials.client.id", client.take("sasl.oauthbearer.client.id").value_or("")},
              {"sasl.oauthbearer.client.credentials.client.secret",
               client.take("sasl.oauthbearer.client.secret").value_or("")}});
}

ClientResult<> inline_pem_store(ConfigMap& keys, const std::string& store,
                                std::initializer_list<const char*> contents) {
  const auto file = ClientKeys{keys}.optional(store + ".location");
  if (!file || ClientKeys{keys}.text(store + ".type", "") != "PEM") return {};
  const FileText text = read_named_file(*file);
  if (!text) return client_error(store + ".location: " + text.error().message);
  // An empty trust store would mean the authorities of the system.
  if (text->empty()) return client_error(fmt::format("{}.location: {} is empty.", store, *file));
  keys.erase(store + ".location");
  for (const char* const content : contents) keys[store + content] = *text;
  return {};
}

void warn_of_broker_files(const ConfigMap& keys, ClientProperties& client) {
  for (const auto& [key, value] : keys) {
    if (!value.empty() && (key.ends_with(".location") || key.ends_with(".file") || value.starts_with("file:/")))
      client.warn(fmt::format("The file of {} must exist under the same path on every broker.", key));
  }
  if (ClientKeys{keys}.text("sasl.jaas.config", "").find("keyTab") != std::string::npos)
    client.warn("The keytab must exist under the same path on every broker.");
}

// Returns the keys of a Java client that a link needs.
ClientResult<ConfigMap> read_source_keys(const std::string& file) {
  auto client = read_source_file(file);
  if (!client) return client.error();
  translate_oidc(*client);
  auto keys = client->take_security_keys();
  if (!keys) return keys;
  auto inlined = inline_pem_store(*keys, "ssl.truststore", {".certificates"});
  if (inlined) inlined = inline_pem_store(*keys, "ssl.keystore", {".certificate.chain", ".key"});
  if (!inlined) return inlined.error();
  // For `alter`, an empty value would restore the default.  The broker trims the space.
  if (const auto check = keys->find("ssl.endpoint.identification.algorithm");
      check != keys->end() && check->second.empty())
    check->second = " ";
  client->take_one_of("sasl.client.callback.handler.class",
                      {"software.amazon.msk.auth.iam.iamclientcallbackhandler",
                       "software.amazon.msk.auth.iam.iamoauthbearerlogincallbackhandler"});
  if (const auto servers = client->take("bootstrap.servers")) (*keys)["bootstrap.servers"] = *servers;
  warn_of_broker_files(*keys, *client);
  for (const std::string& warning : client->warnings()) print_notice("muir: warning", warning);
  return keys;
}

}  // namespace

void LinkSourceOptions::add_to(const Command& command) {
  command.add("--source", source, "Brokers of the source: HOST:PORT,...; default: those of --source-config")
      .not_empty();
  command.add("--source-config", source_config, "File of a Java or librdkafka client of the source: TLS and SASL")
      .not_empty();
  command.add("--set", assignments, "KEY=VALUE, a setting of the link; may be repeated").take_one_value();
}

void LinkSourceOptions::add_tenants_to(const Command& command) {
  const Command scope = command.add_group("Tenant", 0, 1);
  scope.add("--tenant", tenant, "Copy the whole source into this tenant, which exists").not_empty();
  scope.add("--move-tenant", moved_tenant, "Move this tenant here from another Muir cluster").not_empty();
  scope.add_flag("--all-tenants", has_all_tenants, "Copy another Muir cluster with all its tenants, also later ones");
}

operations::OperationResult<ConfigMap> LinkSourceOptions::settings() const {
  ConfigMap all;
  if (!source_config.empty()) {
    const auto keys = read_source_keys(source_config);
    if (!keys) return operations::invalid_argument(keys.error().message);
    for (const auto& [key, value] : *keys) all["source." + key] = value;
  }
  if (!source.empty()) all["source.bootstrap.servers"] = source;
  if (!tenant.empty()) all["tenant"] = tenant;
  if (!moved_tenant.empty()) all["tenant"] = all["source.tenant"] = moved_tenant;
  if (has_all_tenants) all["tenants.enable"] = "true";
  const auto assigned = parse_assignments(assignments);
  if (!assigned) return assigned.error();
  for (const auto& [key, value] : *assigned) all[key] = value;
  return all;
}

}  // namespace muir::server
