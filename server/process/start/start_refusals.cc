#include "server/process/start/start_refusals.h"

#include <algorithm>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "server/config/files/config_text.h"
#include "server/config/files/login_config_file.h"
#include "server/config/keys/key_table.h"
#include "server/config/listeners/sasl_strimzi.h"
#include "server/config/protection.h"
#include "server/config/tiering/tiered_store.h"
#include "server/kraft/quorum/log/stored_metadata.h"
#include "server/kraft/quorum/log/unsupported_metadata.h"
#include "server/net/listener_tls.h"

namespace muir::server {
namespace {

constexpr std::size_t kNamesMax = 20;  // The maximum number of topics in one error message.

bool has_segments(storage::Disk& disk, const std::string& directory) {
  const auto names = disk.list(directory).get();
  return names && std::ranges::any_of(*names, [](const std::string& name) { return name.ends_with(".log"); });
}

}  // namespace

ConfigResult<MetadataImagePtr> check_cluster(MetadataLog& log, const BrokerConfig& config) {
  const auto stored = read_stored_metadata(log, config.is_controller).run_inline();
  if (!stored) {
    return invalid_config(
        fmt::format("Cannot apply the metadata in {}: {}", log.params().directory, stored.error().message()));
  }
  if (stored->unsupported) return invalid_config(*stored->unsupported);
  if (auto tiered = check_tiered_topics(*stored->image, config); !tiered) return tiered.error();
  const NodeId node = config.node_id;
  const auto& settings = stored->image->configs.of({ConfigResourceType::BROKER, std::to_string(node.value)});
  if (auto classes = check_dynamic_classes(settings, node); !classes) return classes.error();
  if (auto handlers = check_strimzi_keys(settings, config.given()); !handlers) return handlers.error();
  return stored->image;
}

ConfigResult<> check_tiered_topics(const MetadataImage& image, const BrokerConfig& config) {
  if (!config.is_broker || is_tiering_enabled(config)) return {};
  std::vector<std::string> tiered;
  for (const auto& [resource, configs] : image.configs.all()) {
    if (resource.type != ConfigResourceType::TOPIC) continue;
    if (has_topic_setting(image, resource.name, "remote.storage.enable")) tiered.push_back(resource.name);
  }
  if (tiered.empty()) return {};
  const std::size_t count = tiered.size();
  if (count > kNamesMax) tiered.resize(kNamesMax);
  return invalid_config(
      fmt::format("Tiered storage is turned off, and {} topics have remote.storage.enable=true: {}. "
                  "Set muir.tiered.url or remote.log.storage.system.enable",
                  count, fmt::join(tiered, ", ")));
}

ConfigResult<> check_dynamic_classes(const DynamicConfigs& settings, NodeId node) {
  for (const auto& [name, value] : settings) {
    const ConfigKey* const key = find_broker_key(name);
    const bool applies = key == nullptr ? !strip_listener_prefix(name).empty() : key->scope == Scope::per_broker;
    if (!applies || check_protection({{name, value}})) continue;
    return invalid_config(
        fmt::format("The dynamic setting {} of node {} is not supported by this version: delete it while Apache Kafka "
                    "runs on this node",
                    name, node.value));
  }
  return {};
}

ConfigResult<> check_jvm_trust_store(const BrokerConfig& config) {
  if (!jvm_properties(jvm_options_of_process()).contains("javax.net.ssl.trustStore")) return {};
  for (const Endpoint& listener : config.listeners) {
    if (!speaks_tls(listener.security_protocol)) continue;
    const auth::TlsSettings tls = tls_settings(config, listener);
    if (tls.client_auth == auth::TlsSettings::ClientAuth::none) continue;
    if (tls.truststore.location || tls.truststore.certificates) continue;
    return invalid_config(
        fmt::format("The listener {} verifies client certificates by -Djavax.net.ssl.trustStore, which is not read: "
                    "set ssl.truststore.location and ssl.truststore.password",
                    listener.listener_name));
  }
  return {};
}

ConfigResult<> check_only_voter(const storage::VoterSet& voters, const BrokerConfig& config, const Uuid& directory_id) {
  const storage::Voter* const voter = voters.find(config.node_id);
  if (voter == nullptr || voters.size() > 1 || voters.is_voter({config.node_id, directory_id})) return {};
  for (const QuorumAddress& server : config.controller_quorum_bootstrap_servers) {
    const auto is_server = [&](const storage::Endpoint& own) {
      return own.host == server.host && own.port == server.port;
    };
    if (std::ranges::none_of(voter->endpoints, is_server)) return {};
  }
  return invalid_config(
      fmt::format("{}/meta.properties has directory.id {}, but this node is the only voter of the metadata log with "
                  "directory.id {}: restore that id",
                  config.metadata_log_dir, directory_id.to_string(), voter->key.directory_id.to_string()));
}

ConfigResult<> check_bootstrap(storage::Disk& disk, const std::string& metadata_log_dir,
                               const std::optional<std::vector<OwnedBytes>>& bootstrap, bool is_controller) {
  if (!bootstrap || has_segments(disk, metadata_log_dir + "/__cluster_metadata-0")) return {};
  const std::vector<ByteView> records(bootstrap->begin(), bootstrap->end());
  if (const auto why = unsupported_record(records, is_controller)) return invalid_config(*why);
  return {};
}

}  // namespace muir::server
