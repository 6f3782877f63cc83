#include "server/cli/target/cluster_target.h"

#include <fmt/format.h>

#include "server/cli/command_line/printable_text.h"
#include "server/cli/target/profiles.h"
#include "server/client/schemas/registry_settings.h"
#include "server/client/schemas/schema_registry.h"
#include "server/config/files/config_text.h"
#include "server/config/files/settings_file.h"
#include "wire/base/closest_name.h"
#include "wire/schema/metadata_request.h"
#include "wire/schema/metadata_response.h"

namespace muir::server {
namespace {

constexpr const char* kBootstrapKey = "bootstrap.servers";

std::string with_default_ports(const std::string& servers) {
  std::vector<std::string> list = split_list(servers);
  for (std::string& server : list)
    if (!server.empty() && (server.find(':') == std::string::npos || server.ends_with(']'))) server += ":9092";
  return join(list, ",");
}

// Finds a misspelt key, and the brokers in a file of another format, such as JSON or a shell script.
bool seems_to_name_brokers(const std::string& key, const std::string& value) {
  if (key.starts_with("metadata.recovery.")) return false;  // These keys are about "rebootstrap".
  const std::string_view wanted[] = {kBootstrapKey};
  const bool is_other_format = key.find('.') == std::string::npos || key.starts_with('{');
  return to_lower(is_other_format ? key + value : key).find("bootstrap") != std::string::npos ||
         closest_name(key, wanted).has_value();
}

}  // namespace

ClientResult<ClusterTarget> ClusterTarget::resolve(const ClusterOptions& options, NodeDialer::Settings limits) {
  if (options.timeout_ms && *options.timeout_ms <= 0) return client_error("--timeout-ms must be at least 1.");
  ClusterTarget target;
  auto done = target.read_settings(options);
  if (done) done = target.add_profile(options);
  if (done) done = target.choose_brokers(options);
  if (done) done = target.create_dialer(std::move(limits));
  if (done) return target;
  for (const std::string& warning : target.properties_.file_warnings()) print_notice("muir: warning", warning);
  return done.error();
}

ClientResult<ClusterTarget> ClusterTarget::resolve_and_warn(const ClusterOptions& options) {
  auto target = resolve(options);
  if (target) target->print_warnings();
  return target;
}

ClientResult<> ClusterTarget::read_settings(const ClusterOptions& options) {
  if (!options.command_config.empty())
    if (auto added = properties_.add_java_file(options.command_config); !added) return added;
  if (!options.kcat_config.empty())
    if (auto added = properties_.add_kcat_file(options.kcat_config); !added) return added;
  const auto keys = with_overrides({}, options.properties);
  if (!keys) return client_error("-X needs KEY=VALUE.");
  if (keys->contains("transactional.id")) return client_error("-X transactional.id: transactions are not supported.");
  for (const char* const key : {"parse.key", "print.key", "key.separator"})
    if (keys->contains(key))
      return client_error(fmt::format("{} is a property of Kafka's tools. Use `-K DELIMITER` for keys.", key));
  properties_.add(*keys);
  if (options.bootstrap_servers || properties_.take(kBootstrapKey)) return {};
  for (const auto& [key, value] : properties_.keys()) {
    if (!seems_to_name_brokers(key, value)) continue;
    return client_error(
        "The client settings seem to name brokers, but have no line bootstrap.servers=HOST:PORT. "
        "Correct that line, or use -b.");
  }
  return {};
}

// The credentials of a profile go to other brokers than its own only if the command line names the profile.
ClientResult<> ClusterTarget::add_profile(const ClusterOptions& options) {
  const Profiles profiles;
  const std::string of_environment = Profiles::named_by_environment();
  if (options.profile.empty() && (options.bootstrap_servers || properties_.take(kBootstrapKey))) {
    if (!of_environment.empty() && of_environment != Profiles::kNone)
      properties_.warn("MUIR_PROFILE is not used, because the command names its brokers. --profile combines both.");
    return {};
  }
  profile_ = options.profile.empty() ? of_environment : options.profile;
  if (profile_.empty()) {
    const auto name = profiles.default_name();
    if (!name) return name.error();
    profile_ = *name;
  }
  if (profile_ == Profiles::kNone) profile_.clear();
  if (profile_.empty()) return {};
  const auto file = profiles.file_of(profile_);
  if (!file) return file.error();
  ClientProperties saved;
  if (auto added = saved.add_java_file(*file); !added) return added;
  if (!saved.take(kBootstrapKey)) return client_error(*file + " does not set bootstrap.servers.");
  properties_.add_defaults(saved);
  return {};
}

ClientResult<> ClusterTarget::choose_brokers(const ClusterOptions& options) {
  const auto of_settings = properties_.take(kBootstrapKey);
  const auto& given = options.bootstrap_servers ? options.bootstrap_servers : of_settings;
  if (!given) return {};
  bootstrap_servers_ = with_default_ports(*given);
  if (bootstrap_servers_.empty()) return client_error("-b needs at least one HOST:PORT.");
  if (of_settings && with_default_ports(*of_settings) != bootstrap_servers_)
    properties_.warn(fmt::format("-b {} overrides bootstrap.servers={}.", *given, *of_settings));
  return {};
}

ClientResult<> ClusterTarget::create_dialer(NodeDialer::Settings limits) {
  const auto config = properties_.take_security();
  if (!config) return config.error();
  auto security = NodeSecurity::load(*config);
  if (!security) return client_error(security.error().message);
  const auto setup = properties_.take_duration("socket.connection.setup.timeout.ms");
  if (!setup) return setup.error();
  const auto request = properties_.take_duration("request.timeout.ms");
  if (!request) return request.error();
  limits.setup_timeout = setup->value_or(limits.setup_timeout);
  limits.login_timeout = request->value_or(limits.login_timeout);
  limits.client_id = properties_.take("client.id").value_or(limits.client_id);
  properties_.take_one_of("client.dns.lookup", {"use_all_dns_ips"});  // The dialer always does that.
  dialer_.emplace(std::move(*security), *pool_, std::move(limits));
  return {};
}

ClientResult<std::chrono::milliseconds> ClusterTarget::take_timeout(const ClusterOptions& options) {
  if (options.timeout_ms) return std::chrono::milliseconds(*options.timeout_ms);
  for (const char* const key : {"default.api.timeout.ms", "request.timeout.ms"}) {
    const auto timeout = properties_.take_duration(key);
    if (!timeout) return timeout.error();
    if (*timeout) return **timeout;
  }
  return operations::ClusterConnection::Settings().timeout;
}

void ClusterTarget::print_warnings() {
  // A profile serves all commands, and has the registry for `muir consume`.
  if (!profile_.empty())
    for (const std::string_view key : RegistrySettings::kKeys) properties_.take(std::string(key));
  for (const std::string& warning : properties_.warnings()) print_notice("muir: warning", warning);
}

operations::OperationResult<std::string> ClusterTarget::identify(operations::ClusterConnection& cluster) const {
  wire::MetadataRequest request;
  request.topics.emplace();
  const auto response = cluster.call<wire::MetadataResponse>(operations::kAnyBroker, request);
  if (!response && response.error().cause == operations::OperationError::Cause::unreachable) return response.error();
  std::string line = "Cluster: " + bootstrap_servers();
  if (!profile_.empty()) line += ", profile " + profile_;
  if (response && response->cluster_id) line += fmt::format(", id {}", *response->cluster_id);
  return line;
}

ClientResult<> ClusterTarget::print_identity() const {
  operations::ClusterConnection cluster(bootstrap_servers(), dialer(), {});
  const auto line = identify(cluster);
  if (!line) return client_error(line.error().message);
  print_notice("muir", *line);
  return {};
}

ClientResult<std::shared_ptr<SchemaRegistry>> ClusterTarget::take_registry(const std::string& url) {
  if (!url.empty())
    properties_.add({{"schema.registry.url", url.find("://") == std::string::npos ? "http://" + url : url}});
  const auto settings = RegistrySettings::read(properties_.keys());
  if (!settings) return client_error(settings.error().message);
  if (settings->urls.empty()) return std::make_shared<SchemaRegistry>(bootstrap_servers(), dialer());
  for (const std::string_view key : RegistrySettings::kKeys) properties_.take(std::string(key));
  return std::make_shared<SchemaRegistry>(*settings);
}

}  // namespace muir::server
