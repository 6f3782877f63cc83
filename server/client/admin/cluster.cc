#include "server/client/admin/cluster.h"

#include <algorithm>
#include <set>

#include <fmt/format.h>

#include "server/client/admin/broker_troubles.h"
#include "server/client/admin/json_values.h"
#include "server/client/admin/liveness.h"
#include "server/client/admin/metadata_quorum.h"
#include "server/client/admin/tenants.h"
#include "server/client/admin/whole_view.h"
#include "server/client/connection/cluster_layout.h"
#include "server/config/tenant_resource.h"
#include "wire/schema/api_versions_request.h"
#include "wire/schema/api_versions_response.h"
#include "wire/schema/describe_cluster_request.h"
#include "wire/schema/describe_cluster_response.h"
#include "wire/schema/describe_log_dirs_request.h"
#include "wire/schema/describe_log_dirs_response.h"

namespace muir::server::operations {
namespace {

using wire::ErrorCode;

constexpr std::int16_t kFencedBrokersVersion = 2;  // Of DescribeCluster (KIP-1073).
constexpr std::int16_t kFeaturesVersion = 4;       // Of ApiVersions: lists features whose lowest level is 0, too.

json::array replicas_of(const std::vector<wire::DescribeQuorumResponse::ReplicaState>& replicas,
                        std::int64_t leader_end_offset) {
  json::array listed;
  for (const auto& replica : replicas) {
    const std::int64_t end = replica.log_end_offset;
    listed.push_back(json::object{{"id", replica.replica_id},
                                  {"directory_id", replica.replica_directory_id.to_string()},
                                  {"log_end_offset", json_known(end)},
                                  {"lag", json_known(end < 0 ? -1 : leader_end_offset - end)}});
  }
  return sorted_by(std::move(listed), {"id", "directory_id"});
}

JsonResult describe_quorum(ClusterConnection& cluster) {
  const auto state = read_quorum(cluster);
  if (!state) return state.error();
  const QuorumState& quorum = *state;
  std::int64_t end_offset = 0;
  for (const auto& voter : quorum.current_voters) end_offset = std::max(end_offset, voter.log_end_offset);
  return json::object{{"leader_id", json_known(quorum.leader_id)},
                      {"leader_epoch", quorum.leader_epoch},
                      {"high_watermark", json_known(quorum.high_watermark)},
                      {"voters", replicas_of(quorum.current_voters, end_offset)},
                      {"observers", replicas_of(quorum.observers, end_offset)}};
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
  return {{"broker_id", broker_id},
          {"path", json_text(dir.log_dir)},
          {"error", has_failed ? json_text(refused(dir.error_code, "").name()) : json::value()},
          {"is_cordoned", dir.is_cordoned},
          {"total_bytes", json_known(dir.total_bytes)},
          {"usable_bytes", json_known(dir.usable_bytes)},
          {"size_bytes", static_cast<std::int64_t>(size_bytes)},
          {"replicas", sorted_by(std::move(replicas), {"topic", "partition"})}};
}

json::object partition_of(const std::string& topic, std::int32_t index, const PartitionLayout& partition) {
  return {{"topic", json_text(topic)},
          {"partition", index},
          {"leader", json_known(partition.leader)},
          {"replicas", json_numbers(partition.replicas)},
          {"isr", json_numbers(partition.isr)}};
}

}  // namespace

JsonResult describe_cluster(ClusterConnection& cluster) {
  const auto version = cluster.version_of(kAnyBroker, wire::ApiKey::DESCRIBE_CLUSTER);
  if (!version) return version.error();
  const wire::DescribeClusterRequest request{.include_fenced_brokers = *version >= kFencedBrokersVersion};
  const auto response = cluster.call<wire::DescribeClusterResponse>(kAnyBroker, request);
  if (!response) return response.error();
  if (response->error_code != ErrorCode::NONE)
    return refused(response->error_code, "the cluster", response->error_message);
  json::array brokers;
  for (const auto& broker : response->brokers) {
    brokers.push_back(json::object{{"id", broker.broker_id},
                                   {"host", json_text(broker.host)},
                                   {"port", broker.port},
                                   {"rack", json_text(broker.rack)},
                                   {"is_fenced", broker.is_fenced}});
  }
  const auto features = describe_features(cluster);
  if (!features) return features.error();
  const auto quorum = describe_quorum(cluster);
  json::array warnings;
  if (!quorum) add_warnings(warnings, {quorum.error()});
  return json::object{{"cluster_id", json_text(response->cluster_id)},
                      {"brokers", sorted_by(std::move(brokers), {"id"})},
                      {"quorum", quorum ? *quorum : json::value()},
                      {"features", *features},
                      {"warnings", std::move(warnings)}};
}

JsonResult describe_log_dirs(ClusterConnection& cluster) {
  const auto layout = read_layout(cluster, std::vector<std::string>());
  if (!layout) return layout.error();
  json::array dirs;
  std::vector<OperationError> errors;
  for (const auto& [id, address] : layout->brokers) {
    cluster.report_progress(fmt::format("Reading the log directories of broker {}", id));
    const auto response =
        cluster.call<wire::DescribeLogDirsResponse>(address, wire::DescribeLogDirsRequest{.topics = std::nullopt});
    if (!response)
      errors.push_back(response.error());
    else if (response->error_code != ErrorCode::NONE)
      errors.push_back(refused(response->error_code, fmt::format("the log directories of broker {}", id)));
    else
      for (const auto& dir : response->results) dirs.push_back(log_dir_of(id, dir));
  }
  if (dirs.empty() && !errors.empty()) return errors.front();
  json::array warnings;
  add_warnings(warnings, errors);
  return json::object{{"log_dirs", sorted_by(std::move(dirs), {"broker_id", "path"})},
                      {"warnings", std::move(warnings)}};
}

JsonResult check_cluster_health(ClusterConnection& cluster) {
  auto layout = read_layout(cluster, std::nullopt);
  if (!layout) return layout.error();
  auto [has_controller, controllers, silent_brokers, errors] = check_liveness(cluster, *layout);
  std::set<std::int32_t> missing = silent_brokers;
  const std::size_t errors_before = errors.size();
  json::array troubles = read_troubles(cluster, *layout, silent_brokers, errors);
  // A broker that hangs has been fenced during its time-out.
  if (errors.size() > errors_before) layout = read_layout(cluster, std::nullopt);
  if (!layout) return layout.error();
  json::array offline;
  json::array under_replicated;
  std::int64_t partition_count = 0;
  for (const auto& [name, topic] : layout->topics) {
    for (const auto& [index, partition] : topic.partitions) {
      ++partition_count;
      if (partition.is_offline() || silent_brokers.contains(partition.leader))
        offline.push_back(partition_of(name, index, partition));
      if (partition.is_under_replicated()) under_replicated.push_back(partition_of(name, index, partition));
      for (const std::int32_t replica : partition.replicas)
        if (!layout->brokers.contains(replica)) missing.insert(replica);
    }
  }
  const auto problems = find_tenants(cluster, *layout, kTenantsWithProblems);
  json::array tenants;
  for (const auto& [name, problem] : problems ? *problems : ConfigMap())
    tenants.push_back(json::object{{"tenant", json_text(name)}, {"problem", json_text(problem)}});
  const bool has_no_fault = offline.empty() && under_replicated.empty() && missing.empty() &&
                            has_controller.value_or(true) && controllers.empty() && tenants.empty() && troubles.empty();
  const auto whole = check_sees_all_topics(cluster);
  const bool is_partial =
      !whole || std::ranges::count(errors, OperationError::Cause::unreachable, &OperationError::cause) > 0;
  if (!whole) errors.push_back(whole.error());
  json::array warnings;
  if (!problems) add_warnings(warnings, {problems.error()});
  add_warnings(warnings, errors);
  return json::object{{"is_healthy", has_no_fault && !is_partial},
                      {"state", !has_no_fault ? "degraded"
                                : is_partial  ? "unknown"
                                              : "healthy"},
                      {"is_partial", is_partial},
                      {"broker_count", std::ssize(layout->brokers)},
                      {"topic_count", std::ssize(layout->topics)},
                      {"partition_count", partition_count},
                      {"missing_brokers", json::array(missing.begin(), missing.end())},
                      {"has_active_controller", has_controller ? json::value(*has_controller) : json::value()},
                      {"missing_controllers", json::array(controllers.begin(), controllers.end())},
                      {"offline_partitions", std::move(offline)},
                      {"under_replicated_partitions", std::move(under_replicated)},
                      {"tenant_problems", std::move(tenants)},
                      {"troubles", std::move(troubles)},
                      {"warnings", std::move(warnings)}};
}

}  // namespace muir::server::operations
