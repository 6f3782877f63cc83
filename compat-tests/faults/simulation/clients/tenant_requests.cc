#include "compat-tests/faults/simulation/clients/tenant_requests.h"

#include "compat-tests/faults/simulation/clients/response_checks.h"
#include "server/config/tenant_resource.h"
#include "wire/schema/describe_configs_request.h"
#include "wire/schema/describe_configs_response.h"
#include "wire/schema/incremental_alter_configs_request.h"
#include "wire/schema/incremental_alter_configs_response.h"
#include "wire/schema/list_groups_request.h"
#include "wire/schema/list_groups_response.h"
#include "wire/schema/metadata_request.h"
#include "wire/schema/metadata_response.h"

namespace muir::simulation {

bool try_create_tenant(ClusterClient& client, const std::string& tenant) {
  return try_alter_tenant(client, tenant,
                          {{std::string(server::kCreateTenantKey), ""}, {"principals", "User:" + tenant}});
}

bool try_alter_tenant(ClusterClient& client, const std::string& tenant, const Settings& settings) {
  wire::IncrementalAlterConfigsRequest request;
  request.resources.push_back({.resource_type = server::kTenantResourceType, .resource_name = tenant});
  for (const auto& [key, value] : settings) request.resources.front().configs.push_back({.name = key, .value = value});
  const auto response = client.any_broker().call<wire::IncrementalAlterConfigsResponse>(request, 1, 10s);
  if (!response) return false;
  const auto& result = sole_result(response->responses, "IncrementalAlterConfigs");
  const std::string_view message = result.error_message.value_or("");
  if (message == fmt::format("The tenant {} exists already", tenant)) return true;
  // A time-out of the tenants' topic is an INVALID_REQUEST too.
  return check_success(result.error_code, "IncrementalAlterConfigs", fmt::format("{} ({})", tenant, message),
                       {wire::ErrorCode::INVALID_REQUEST});
}

std::optional<Settings> try_describe_tenant(ClusterClient& client, const std::string& tenant) {
  wire::DescribeConfigsRequest request;
  request.resources.push_back({.resource_type = server::kTenantResourceType, .resource_name = tenant});
  const auto response = client.any_broker().call<wire::DescribeConfigsResponse>(request, 4);
  if (!response) return std::nullopt;
  const auto& result = sole_result(response->results, "DescribeConfigs");
  Settings keys;
  if (result.error_code == wire::ErrorCode::RESOURCE_NOT_FOUND) return keys;
  if (!check_success(result.error_code, "DescribeConfigs", tenant)) return std::nullopt;
  for (const auto& config : result.configs) keys.emplace(config.name, config.value.value_or(""));
  return keys;
}

std::optional<VisibleNames> list_visible_names(Connection& broker) {
  const auto metadata = broker.call<wire::MetadataResponse>(wire::MetadataRequest{.topics = std::nullopt}, 12);
  if (!metadata) return std::nullopt;
  VisibleNames names{.cluster_id = std::string(metadata->cluster_id.value_or(""))};
  for (const auto& topic : metadata->topics) names.topics.emplace(topic.name.value_or(""));
  const auto listed = broker.call<wire::ListGroupsResponse>(wire::ListGroupsRequest{}, 5);
  if (!listed || !check_success(listed->error_code, "ListGroups", broker.address().host)) return std::nullopt;
  for (const auto& group : listed->groups) names.groups.emplace(group.group_id);
  return names;
}

}  // namespace muir::simulation
