// The settings of the controller, taken from the configuration of its node.
#include "server/config/broker_config.h"
#include "server/config/delegation_token_config.h"
#include "server/config/topic_policy.h"
#include "server/kraft/controller/controller_service.h"
#include "server/kraft/controller/state/controller_settings.h"

namespace muir::server {
namespace {

constexpr int kFenceChecksPerSession = 8;

}  // namespace

ControllerSettings ControllerSettings::from(const BrokerConfig& config, const std::string& cluster_id) {
  ControllerSettings settings;
  settings.node_id = config.node_id;
  settings.cluster_id = cluster_id;
  for (const QuorumAddress& voter : config.controller_quorum_voters) settings.quorum_nodes.emplace_back(voter.id);
  settings.num_partitions = config.num_partitions;
  settings.default_replication_factor = static_cast<std::int16_t>(config.default_replication_factor);
  settings.delete_topic_enable = config.delete_topic_enable;
  settings.undelete_retention_ms =
      std::min<std::int64_t>(config.number("muir.undelete.retention.ms"), std::int64_t{1} << 45);
  settings.broker_session_timeout = config.broker_session_timeout_ms;
  settings.election_wait = std::chrono::milliseconds(config.number("muir.election.replica.wait.ms"));
  settings.has_own_broker = config.is_broker;
  settings.delegation_tokens = delegation_token_config(config);
  // BrokerConfig::load() has checked the rules.
  if (const auto policy = TopicPolicy::parse(config.given(), TopicPolicy::kOfCluster); policy && !policy->is_empty())
    settings.topic_policy = std::make_shared<const TopicPolicy>(*policy);
  return settings;
}

ControllerService::Settings ControllerService::Settings::from(const BrokerConfig& config) {
  Settings settings;
  settings.no_op_interval = config.metadata_max_idle_interval_ms;
  settings.fence_interval = config.broker_session_timeout_ms / kFenceChecksPerSession;
  if (config.auto_leader_rebalance_enable) settings.balance_interval = config.leader_imbalance_check_interval_seconds;
  settings.unclean_interval = config.unclean_leader_election_interval_ms;
  if (const auto tokens = delegation_token_config(config); tokens.secret_key)
    settings.token_sweep_interval = tokens.expiry_check_interval;
  return settings;
}

}  // namespace muir::server
