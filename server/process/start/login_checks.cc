#include "server/process/start/login_checks.h"

#include <algorithm>

#include "server/config/sasl_checks.h"
#include "server/kraft/quorum/log/stored_metadata.h"
#include "server/kraft/quorum/metadata_quorum.h"
#include "server/metadata/image/record_codec.h"
#include "server/process/start/inter_node_security.h"
#include "storage/disk/dry_run_disk.h"
#include "wire/schema/feature_level_record.h"

namespace muir::server {
namespace {

constexpr FeatureLevel kVerifiedClaimsLevel = 31;  // 4.4-IV0.

bool lacks_authorizer_key(const BrokerConfig& config) {
  return config.is_broker && !config.given().contains("authorizer.class.name");
}

ConfigResult<> check_token_rules_at(const BrokerConfig& config, std::optional<FeatureLevel> level) {
  return level && *level >= kVerifiedClaimsLevel ? check_token_claims(config) : ConfigResult<>();
}

std::optional<FeatureLevel> metadata_version_in(const std::vector<OwnedBytes>& records) {
  for (const OwnedBytes& frame : records) {
    const auto head = read_record_head(frame);
    if (!head || head->type != MetadataRecordType::FEATURE_LEVEL_RECORD) continue;
    const auto record = decode_record<wire::FeatureLevelRecord>(*head);
    if (record && record->name == kMetadataVersionFeature) return record->feature_level;
  }
  return std::nullopt;
}

}  // namespace

ConfigResult<> check_token_rules(const BrokerConfig& config, const MetadataImage& image) {
  return check_token_rules_at(config, image.features.metadata_version());
}

ConfigResult<> check_acls_are_enforced(const BrokerConfig& config, const MetadataImage& image) {
  if (!lacks_authorizer_key(config) || image.acls.all().size() == 0) return {};
  return invalid_config(
      "The cluster has ACLs, but this broker has no authorizer.class.name, so every client would have full access. Set "
      "that key as on the other nodes. If the ACLs are not meant to apply, set it to an empty value");
}

ConfigResult<> check_logins(const BrokerConfig& config, const MetadataImage& stored,
                            const std::optional<std::vector<OwnedBytes>>& bootstrap) {
  std::optional<FeatureLevel> level = stored.features.metadata_version();
  if (!level && bootstrap && config.is_controller) level = metadata_version_in(*bootstrap);
  if (auto rules = check_token_rules_at(config, level); !rules) return rules;
  if (auto enforced = check_acls_are_enforced(config, stored); !enforced) return enforced;
  const bool has_other_brokers =
      stored.cluster.brokers().size() > (stored.cluster.broker(config.node_id) == nullptr ? 0U : 1U);
  const NodeRoute to_brokers = route_to_brokers(config, has_other_brokers);
  return to_brokers.is_needed ? check_sasl_plugin(config, to_brokers) : ConfigResult<>();
}

ConfigResult<> check_logins_of_running_node(const BrokerConfig& config, const Uuid& directory_id) {
  auto for_controllers = check_sasl_plugin(config, route_to_controllers(config, true));
  auto for_brokers = config.is_broker ? check_sasl_plugin(config, route_to_brokers(config, true)) : ConfigResult<>();
  if (for_controllers && for_brokers && check_token_claims(config) && !lacks_authorizer_key(config)) return {};
  storage::DryRunDisk disk;
  const auto params = QuorumParams::from(config, directory_id);
  const auto log = MetadataLog::open(disk, params.log, system_clock());
  if (!log) return {};
  if (!(*log)->found_voters().voters().is_only_voter(params.quorum.local)) {
    if (!for_controllers) return for_controllers;
    if (!for_brokers) return for_brokers;
  }
  const auto stored = read_stored_metadata(**log, config.is_controller).run_inline();
  return stored ? check_logins(config, *stored->image, std::nullopt) : ConfigResult<>();
}

}  // namespace muir::server
