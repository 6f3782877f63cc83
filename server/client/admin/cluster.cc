#include "server/client/admin/cluster.h"

#include <algorithm>

#include <fmt/format.h>

#include "server/client/admin/json_values.h"
#include "server/client/admin/nodes.h"
#include "server/client/connection/broker_client.h"
#include "server/client/status/judging.h"
#include "wire/schema/api_versions_request.h"
#include "wire/schema/api_versions_response.h"
#include "wire/schema/describe_log_dirs_request.h"
#include "wire/schema/describe_log_dirs_response.h"

namespace muir::server::operations {
namespace {

using wire::ErrorCode;

constexpr std::int16_t kFeaturesVersion = 4;  // Of ApiVersions: lists features whose lowest level is 0, too.

json::array replicas_of(const std::vector<wire::DescribeQuorumResponse::ReplicaState>& replicas,
                        const QuorumState& quorum, std::int64_t leader_end_offset) {
  json::array listed;
  for (const auto& replica : replicas) {
    const std::int64_t end = replica.log_end_offset;
    listed.push_back(json::object{{"id", replica.replica_id},
                                  {"directory_id", replica.replica_directory_id.to_string()},
                                  {"log_end_offset", json_known(end)},
                                  {"lag", json_known(end < 0 ? -1 : leader_end_offset - end)},
                                  {"status", judge_quorum_member(quorum, replica).to_json()}});
  }
  return sorted_by(std::move(listed), {"id", "directory_id"});
}

json::value quorum_json(const QuorumState& quorum) {
  std::int64_t end_offset = 0;
  for (const auto& voter : quorum.current_voters) end_offset = std::max(end_offset, voter.log_end_offset);
  return json::object{{"leader_id", json_known(quorum.leader_id)},
                      {"leader_epoch", quorum.leader_epoch},
                      {"high_watermark", json_known(quorum.high_watermark)},
                      {"voters", replicas_of(quorum.current_voters, quorum, end_offset)},
                      {"observers", replicas_of(quorum.observers, quorum, end_offset)}};
}

JsonResult describe_features(ClusterConnection& cluster) {
  const wire::ApiVersionsRequest request{.client_software_name = "muir", .client_software_version = "1"};
  const auto response = cluster.call<wire::ApiVersionsResponse>(kAnyBroker, request, kFeaturesVersion);
  if (!response) return response.error();
  if (response->error_code != ErrorCode::NONE) return refused(response->error_code, "the features");
  json::array features;
  for (const auto& supported : response->supported_features) {
    std::int16_t level = 0;
    for (const auto& finalized : response->finalized_features)
      if (finalized.name == supported.name) level = finalized.max_version_level;
    features.push_back(json::object{{"name", json_text(supported.name)},
                                    {"level", level},
                                    {"supported_min", supported.min_version},
                                    {"supported_max", supported.max_version}});
  }
  return sorted_by(std::move(features), {"name"});
}

json::object log_dir_of(std::int32_t broker_id, const wire::DescribeLogDirsResponse::DescribeLogDirsResult& dir) {
  json::array replicas;
  std::uint64_t size_bytes = 0;
  for (const auto& topic : dir.topics) {
    for (const auto& partition : topic.partitions) {
      size_bytes += static_cast<std::uint64_t>(partition.partition_size);
      replicas.push_back(json::object{{"topic", json_text(topic.name)},
                                      {"partition", partition.partition_index},
                                      {"size_bytes", partition.partition_size},
                                      {"offset_lag", json_known(partition.offset_lag)},
                                      {"is_future", partition.is_future_key}});
    }
  }
  const bool has_failed = dir.error_code != ErrorCode::NONE;
  const DiskFacts disk{has_failed, dir.is_cordoned, dir.total_bytes, dir.usable_bytes};
  json::object row{{"broker_id", broker_id},
                   {"path", json_text(dir.log_dir)},
                   {"status", judge_disk(disk).to_json()},
                   {"error", has_failed ? json_text(refused(dir.error_code, "").name()) : json::value()},
                   {"is_cordoned", dir.is_cordoned},
                   {"total_bytes", json_known(dir.total_bytes)},
                   {"usable_bytes", json_known(dir.usable_bytes)},
                   {"size_bytes", static_cast<std::int64_t>(size_bytes)}};
  Figure::exact_or_unknown(has_failed ? -1 : std::ssize(replicas), "It is offline.").add_to(row, "replica_count");
  if (has_failed) Figure::exact_or_unknown(-1, "It is offline.").add_to(row, "size_bytes");
  row["replicas"] = sorted_by(std::move(replicas), {"topic", "partition"});
  return row;
}

}  // namespace

JsonResult describe_cluster(ClusterConnection& cluster, const OperationResult<QuorumState>& quorum) {
  const JsonResult brokers = list_nodes(cluster, NodeKind::broker);
  if (!brokers) return brokers.error();
  const auto features = describe_features(cluster);
  if (!features) return features.error();
  json::array warnings;
  if (!quorum) add_warnings(warnings, {quorum.error()});
  return json::object{{"cluster_id", brokers->at("cluster_id")},
                      {"brokers", brokers->at("nodes")},
                      {"quorum", quorum ? quorum_json(*quorum) : json::value()},
                      {"features", *features},
                      {"warnings", std::move(warnings)}};
}

JsonResult describe_cluster(ClusterConnection& cluster) {
  if (const auto reached = cluster.version_of(kAnyBroker, wire::ApiKey::METADATA); !reached) return reached.error();
  return describe_cluster(cluster, read_quorum(cluster));
}

JsonResult describe_log_dirs(ClusterConnection& cluster) {
  const JsonResult registered = list_nodes(cluster, NodeKind::broker);
  if (!registered) return registered.error();
  json::array dirs, unknown_brokers;
  std::vector<OperationError> errors;
  for (const json::value& broker : registered->at("nodes").as_array()) {
    const auto id = broker.at("id").to_number<std::int32_t>();
    const bool is_fenced = broker.at("is_fenced").as_bool();
    const std::string address =
        format_address(broker.at("host").as_string(), broker.at("port").to_number<std::int32_t>());
    cluster.report_progress(fmt::format("Reading the log directories of broker {}", id));
    const auto response = is_fenced
                              ? unreachable(fmt::format("Broker {} is down, so its log directories are unknown.", id))
                              : cluster.call<wire::DescribeLogDirsResponse>(
                                    address, wire::DescribeLogDirsRequest{.topics = std::nullopt});
    if (response && response->error_code == ErrorCode::NONE) {
      for (const auto& dir : response->results) dirs.push_back(log_dir_of(id, dir));
      continue;
    }
    errors.push_back(response ? refused(response->error_code, fmt::format("the log directories of broker {}", id))
                              : response.error());
    const BrokerFacts facts{.is_fenced = is_fenced, .responds = response.has_value(), .knows_troubles = false};
    unknown_brokers.push_back(json::object{{"broker_id", id}, {"status", judge_broker(facts).to_json()}});
  }
  if (dirs.empty() && !errors.empty()) return errors.front();
  json::array warnings;
  add_warnings(warnings, errors);
  return json::object{{"log_dirs", sorted_by(std::move(dirs), {"broker_id", "path"})},
                      {"unknown_brokers", std::move(unknown_brokers)},
                      {"warnings", std::move(warnings)}};
}

}  // namespace muir::server::operations
