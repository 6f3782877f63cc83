#include <functional>
#include <utility>
#include <vector>

#include "server/config/broker_config.h"
#include "server/kraft/quorum/quorum_core.h"
#include "server/runtime/host_lookup.h"

namespace muir::server {
namespace {

// controller.quorum.voters: the voters until the log names them.
storage::VoterSet static_voters(const BrokerConfig& config) {
  std::vector<storage::Voter> voters;
  voters.reserve(config.controller_quorum_voters.size());
  for (const QuorumAddress& voter : config.controller_quorum_voters) {
    voters.push_back(
        {{NodeId{voter.id}, {}}, {{config.controller_listener_names.front(), voter.host, voter.port}}, {}});
  }
  return storage::VoterSet{std::move(voters)};
}

}  // namespace

QuorumParams QuorumParams::from(const BrokerConfig& config, const Uuid& metadata_directory_id) {
  QuorumParams params;
  auto& log = params.log;
  log.directory = config.metadata_log_dir + "/__cluster_metadata-0";
  log.segment_bytes = config.metadata_log_segment_bytes;
  log.segment_ms = config.metadata_log_segment_ms.count();
  log.max_retention_bytes = config.metadata_max_retention_bytes;
  log.max_retention_ms = config.metadata_max_retention_ms.count();
  log.max_record_bytes_between_snapshots = config.metadata_log_max_record_bytes_between_snapshots;
  log.max_snapshot_interval = config.metadata_log_max_snapshot_interval_ms;
  log.static_voters = static_voters(config);
  auto& quorum = params.quorum;
  quorum.local = {config.node_id, metadata_directory_id};
  for (const Endpoint& endpoint : config.advertised_controller_listeners) {
    const std::string host = endpoint.host.empty() ? canonical_host_name() : endpoint.host;
    quorum.local_endpoints.push_back({endpoint.listener_name, host, endpoint.port});
  }
  quorum.election_timeout = config.controller_quorum_election_timeout_ms;
  quorum.fetch_timeout = config.controller_quorum_fetch_timeout_ms;
  quorum.election_backoff_max = config.controller_quorum_election_backoff_max_ms;
  quorum.request_timeout = config.controller_quorum_request_timeout_ms;
  quorum.retry_backoff = config.controller_quorum_retry_backoff_ms;
  quorum.bootstrap_servers = static_cast<int>(config.controller_quorum_bootstrap_servers.size());
  quorum.seed = std::hash<Uuid>{}(Uuid::random());
  return params;
}

}  // namespace muir::server
