#include "server/client/admin/nodes.h"

#include <algorithm>
#include <map>

#include <fmt/format.h>

#include "server/client/admin/json_values.h"
#include "server/client/admin/metadata_quorum.h"
#include "server/client/connection/broker_client.h"
#include "wire/schema/api_versions_request.h"
#include "wire/schema/api_versions_response.h"
#include "wire/schema/describe_cluster_request.h"
#include "wire/schema/describe_cluster_response.h"
#include "wire/schema/registry.h"

namespace muir::server::operations {
namespace {

using wire::ErrorCode;
using Nodes = Received<wire::DescribeClusterResponse>;

OperationResult<Nodes> read_nodes(ClusterConnection& cluster, NodeKind kind, bool includes_fenced) {
  constexpr std::int16_t kVersionWithFenced = 2;
  const auto version = cluster.version_of(kAnyBroker, wire::ApiKey::DESCRIBE_CLUSTER);
  if (!version) return version.error();
  const wire::DescribeClusterRequest request{
      .endpoint_type = static_cast<std::int8_t>(kind),
      .include_fenced_brokers = includes_fenced && *version >= kVersionWithFenced};
  auto response = cluster.call<wire::DescribeClusterResponse>(kAnyBroker, request);
  if (response && response->error_code != ErrorCode::NONE)
    return refused(response->error_code, "the cluster", response->error_message);
  return response;
}

json::object node_json(const wire::DescribeClusterResponse::DescribeClusterBroker& node) {
  return {{"id", node.broker_id}, {"host", json_text(node.host)}, {"port", node.port}, {"rack", json_text(node.rack)}};
}

// A broker forwards DescribeQuorum to the active controller.  A controller does not.
OperationResult<std::string> address_for_quorum(ClusterConnection& cluster) {
  const auto metadata = cluster.version_of(kAnyBroker, wire::ApiKey::METADATA);
  if (!metadata) return metadata.error();
  if (*metadata >= 0) return std::string(kAnyBroker);
  const auto controllers = read_nodes(cluster, NodeKind::controller, false);
  if (!controllers) return controllers.error();
  for (const auto& node : controllers->brokers)
    if (node.broker_id == controllers->controller_id) return format_address(node.host, node.port);
  return std::string(kAnyBroker);
}

json::array quorum_members(const std::vector<wire::DescribeQuorumResponse::ReplicaState>& replicas,
                           const QuorumState& quorum) {
  json::array members;
  for (const auto& replica : replicas) {
    json::array endpoints;
    for (const auto& node : quorum.nodes)
      for (const auto& listener : node.listeners)
        if (node.node_id == replica.replica_id)
          endpoints.push_back(
              json_text(fmt::format("{}://{}", listener.name, format_address(listener.host, listener.port))));
    members.push_back(json::object{{"id", replica.replica_id},
                                   {"directory_id", replica.replica_directory_id.to_string()},
                                   {"log_end_offset", json_known(replica.log_end_offset)},
                                   {"last_fetch_ms", json_known(replica.last_fetch_timestamp)},
                                   {"last_caught_up_ms", json_known(replica.last_caught_up_timestamp)},
                                   {"endpoints", std::move(endpoints)},
                                   {"status", judge_quorum_member(quorum, replica).to_json()}});
  }
  return sorted_by(std::move(members), {"id", "directory_id"});
}

json::object api_json(std::int16_t key, wire::VersionRange offered) {
  const wire::MessageTable* const known = wire::find_request(static_cast<wire::ApiKey>(key));
  const wire::VersionRange own = known != nullptr ? known->versions : wire::VersionRange{};
  const wire::VersionRange common{std::max(own.min, offered.min), std::min(own.max, offered.max)};
  return {{"key", key},
          {"name", known != nullptr ? json_text(known->name.substr(0, known->name.rfind("Request"))) : json::value()},
          {"min", json_known(offered.empty() ? -1 : offered.min)},
          {"max", json_known(offered.max)},
          {"usable", json_known(common.empty() ? -1 : common.max)}};
}

JsonResult apis_of(ClusterConnection& cluster, const std::string& address) {
  const wire::ApiVersionsRequest request{.client_software_name = "muir", .client_software_version = "1"};
  const auto response = cluster.call<wire::ApiVersionsResponse>(address, request);
  if (!response) return response.error();
  if (response->error_code != ErrorCode::NONE) return refused(response->error_code, "the versions of the APIs");
  std::map<std::int16_t, wire::VersionRange> versions;
  for (const wire::MessageTable* message : wire::all_messages())
    if ((message->listeners & wire::kBrokerListener) != 0) versions[message->api_key] = {};
  for (const auto& api : response->api_keys) versions[api.api_key] = {api.min_version, api.max_version};
  json::array apis;
  for (const auto& [key, offered] : versions) apis.push_back(api_json(key, offered));
  return json::value(std::move(apis));
}

}  // namespace

JsonResult list_nodes(ClusterConnection& cluster, NodeKind kind) {
  const auto response = read_nodes(cluster, kind, kind == NodeKind::broker);
  if (!response) return response.error();
  json::array nodes;
  for (const auto& node : response->brokers) {
    json::object listed = node_json(node);
    listed["is_fenced"] = node.is_fenced;
    nodes.push_back(std::move(listed));
  }
  return json::object{{"cluster_id", json_text(response->cluster_id)}, {"nodes", sorted_by(std::move(nodes), {"id"})}};
}

JsonResult describe_replication_of_metadata(ClusterConnection& cluster) {
  const auto address = address_for_quorum(cluster);
  if (!address) return address.error();
  const auto state = read_quorum(cluster, *address);
  if (!state) return state.error();
  const QuorumState& quorum = *state;
  return json::object{{"leader_id", json_known(quorum.leader_id)},
                      {"leader_epoch", quorum.leader_epoch},
                      {"high_watermark", json_known(quorum.high_watermark)},
                      {"voters", quorum_members(quorum.current_voters, quorum)},
                      {"observers", quorum_members(quorum.observers, quorum)}};
}

JsonResult list_api_versions(ClusterConnection& cluster) {
  const auto nodes = read_nodes(cluster, NodeKind::broker, false);
  if (!nodes) return nodes.error();
  json::array brokers;
  for (const auto& node : nodes->brokers) {
    const auto apis = apis_of(cluster, format_address(node.host, node.port));
    json::object broker = node_json(node);
    broker["error"] = apis ? json::value() : json_text(apis.error().to_string());
    broker["apis"] = apis ? *apis : json::value(json::array());
    brokers.push_back(std::move(broker));
  }
  return json::object{{"brokers", sorted_by(std::move(brokers), {"id"})}};
}

}  // namespace muir::server::operations
