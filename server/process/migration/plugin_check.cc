#include "server/process/migration/plugin_check.h"

#include <algorithm>
#include <string_view>

#include <fmt/format.h>

#include "server/admin/strimzi/status_port.h"
#include "server/broker/tiering/tiering_settings.h"
#include "server/config/authorizer_config.h"
#include "server/config/files/config_text.h"
#include "server/config/listeners/sasl_strimzi.h"
#include "server/config/static_quota_config.h"
#include "server/config/tiering/tiered_store.h"
#include "server/process/migration/remedies.h"
#include "server/process/plugins/plugin_threads.h"
#include "server/request/authorizers/authorizer_settings.h"
#include "server/request/login/strimzi/strimzi_start.h"
#include "server/transport/tokens/login_handlers.h"

namespace muir::server::migration {
namespace {

constexpr const char* kPluginRemedy =
    "Correct the option as the message says. Before you remove one, make sure that no protection depends on it.";

struct BuiltInClass {
  std::string_view name;
  std::string_view effect;
};

constexpr BuiltInClass kBuiltInClasses[] = {
    {kOpaAuthorizer, "The policy in OPA and super.users apply."},
    {kKeycloakAuthorizer, "The grants in Keycloak and super.users apply."},
    {kStrimziBearerHandler, "Tokens are verified by its oauth.* options."},
    {kStrimziPlainHandler, "Clients of PLAIN are verified by its oauth.* options."},
    {kStrimziPrincipalBuilder, "Principals have the names in their tokens."},
    {kStrimziLoginHandler, "The node gets its own tokens by its oauth.* options."},
    {kStaticQuotaCallback, "Its rates and its limit for free disk space apply."},
    {"io.strimzi.kafka.KubernetesSecretConfigProvider", "Secrets are read at the start."},
    {"io.strimzi.kafka.KubernetesConfigMapConfigProvider", "ConfigMaps are read at the start."},
};

void report_built_in_classes(const ConfigMap& keys, Findings& findings) {
  for (const auto& [key, value] : keys) {
    for (const std::string& name : split_list(trim(value))) {
      const auto* const known = std::ranges::find(kBuiltInClasses, name, &BuiltInClass::name);
      if (known == std::end(kBuiltInClasses)) continue;
      findings.add(
          {Level::works, key, fmt::format("{} is built in. {}", name.substr(name.rfind('.') + 1), known->effect)});
    }
  }
}

// A node starts without a reporter that cannot be used.  BrokerConfig::warnings() has the wrong keys of Cruise
// Control's.
void check_reporters(const BrokerConfig& config, const PluginThreads& threads, Findings& findings) {
  constexpr const char* kKey = "metric.reporters";
  constexpr const char* kRemedy = "Correct the option as the message says. Until then the reporter is off.";
  if (!threads.warning().empty())
    findings.add({Level::needs_change, kKey, threads.warning(), kRemedy});
  else if (const auto reporter = CruiseControlConfig::read(config); reporter && *reporter)
    findings.add({Level::works, kKey, "CruiseControlMetricsReporter is built in. The broker writes its topic."});
  if (const auto port = read_reporter_port(config.effective()); !port)
    findings.add({Level::needs_change, kKey, port.error().message, kRemedy});
  else if (*port)
    findings.add(
        {Level::works, kKey, fmt::format("Strimzi's reporter is built in. It serves port {}.", (*port)->port)});
}

void check_tiered_store(const BrokerConfig& config, Findings& findings) {
  constexpr const char* kKey = "remote.log.storage.manager.class.name";
  if (!config.is_broker || !is_tiering_enabled(config)) return;
  const auto store = open_tiered_store(config);
  if (!findings.require(store, kKey, remedy_for_key(kKey))) return;
  for (const std::string& problem : {store->credentials_problem, store->cache_problem})
    if (!problem.empty())
      findings.require(ConfigResult<>(invalid_config(problem)), kKey, "Let Muir's user use this path.");
  findings.require(load_metadata_security(config), "remote.log.metadata.manager.listener.name",
                   "Correct it, or remove it and let the brokers' principal use __remote_log_metadata.");
  findings.add({Level::works, kKey, fmt::format("Aiven's plug-in is built in. The store is {}.", store->description)});
  findings.add({Level::not_checked, store->description, "This check does not contact the store.",
                "Give Muir the credentials of the Java process. Run muir tiered check to try them."});
}

}  // namespace

void check_plugins(const BrokerConfig& config, Findings& findings) {
  findings.require(read_authorizer_settings(config.given()), "authorizer.class.name", kPluginRemedy);
  findings.require(check_strimzi_files(config), "sasl.server.callback.handler.class", kPluginRemedy);
  check_tiered_store(config, findings);
  const auto threads = PluginThreads::open(config);
  if (findings.require(threads, "client.quota.callback.class", kPluginRemedy))
    check_reporters(config, **threads, findings);
  if (config.has_standard_authorizer && !remote_authorizer_of(config.given()))
    findings.add({Level::works, "authorizer.class.name", "The ACLs of the cluster and super.users apply."});
  // Any cause that stops the start may be an option of one of them.
  if (!findings.has(Level::stops_start)) report_built_in_classes(config.given(), findings);
}

}  // namespace muir::server::migration
