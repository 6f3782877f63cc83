#include "server/client/admin/configs.h"

#include <array>

#include <fmt/format.h>

#include "server/client/admin/json_values.h"
#include "server/client/admin/topics.h"
#include "server/client/connection/cluster_layout.h"
#include "wire/schema/describe_configs_request.h"
#include "wire/schema/describe_configs_response.h"
#include "wire/schema/incremental_alter_configs_request.h"
#include "wire/schema/incremental_alter_configs_response.h"

namespace muir::server::operations {
namespace {

using wire::ErrorCode;
using Type = ConfigResource::Type;

constexpr std::int8_t kSet = 0;
constexpr std::int8_t kDelete = 1;

std::string_view source_name(std::int8_t source) {
  static constexpr std::array<std::string_view, 9> kNames{"UNKNOWN",
                                                          "DYNAMIC_TOPIC_CONFIG",
                                                          "DYNAMIC_BROKER_CONFIG",
                                                          "DYNAMIC_DEFAULT_BROKER_CONFIG",
                                                          "STATIC_BROKER_CONFIG",
                                                          "DEFAULT_CONFIG",
                                                          "DYNAMIC_BROKER_LOGGER_CONFIG",
                                                          "DYNAMIC_CLIENT_METRICS_CONFIG",
                                                          "DYNAMIC_GROUP_CONFIG"};
  const std::size_t index = static_cast<std::uint8_t>(source);
  return kNames[index < kNames.size() ? index : 0];
}

std::string_view own_source(const ConfigResource& resource) {
  if (resource.type == Type::topic) return "DYNAMIC_TOPIC_CONFIG";
  if (resource.type == Type::group) return "DYNAMIC_GROUP_CONFIG";
  if (resource.type == Type::client_metrics) return "DYNAMIC_CLIENT_METRICS_CONFIG";
  return resource.name.empty() ? "DYNAMIC_DEFAULT_BROKER_CONFIG" : "DYNAMIC_BROKER_CONFIG";
}

const char* type_name(Type type) {
  if (type == Type::topic) return "topic";
  if (type == Type::group) return "group";
  return type == Type::client_metrics ? "client-metrics" : "broker";
}

// Returns the only result of a response, unless it is an error.
template <class Result>
OperationResult<const Result*> only_resource_result(const std::vector<Result>& results,
                                                    const ConfigResource& resource) {
  const std::string subject = fmt::format("the configuration of {} {}", type_name(resource.type), resource.name);
  if (results.size() != 1) return refused(ErrorCode::UNKNOWN_SERVER_ERROR, subject);
  if (results[0].error_code != ErrorCode::NONE)
    return refused(results[0].error_code, subject, results[0].error_message);
  return results.data();
}

}  // namespace

// Only a broker itself knows and validates its configuration.
OperationResult<std::string> address_for_configs(ClusterConnection& cluster, const ConfigResource& resource) {
  if (resource.type != Type::broker || resource.name.empty()) return std::string(kAnyBroker);
  const auto layout = read_layout(cluster, std::vector<std::string>());
  if (!layout) return layout.error();
  for (const auto& [id, address] : layout->brokers)
    if (std::to_string(id) == resource.name) return address;
  return refused(ErrorCode::BROKER_NOT_AVAILABLE, "", fmt::format("No running broker has the id {}.", resource.name));
}

JsonResult describe_configs(ClusterConnection& cluster, const ConfigResource& resource, ConfigScope scope) {
  const auto address = address_for_configs(cluster, resource);
  if (!address) return address.error();
  wire::DescribeConfigsRequest request;
  request.resources.push_back({static_cast<std::int8_t>(resource.type), resource.name, std::nullopt});
  const auto response = cluster.call<wire::DescribeConfigsResponse>(*address, request);
  if (!response) return response.error();
  const auto result = only_resource_result(response->results, resource);
  if (!result) return result.error();
  json::array configs;
  for (const auto& config : (*result)->configs) {
    const std::string_view source = source_name(config.config_source);
    if (scope == ConfigScope::own && source != own_source(resource)) continue;
    configs.push_back(json::object{{"name", json_text(config.name)},
                                   {"value", json_text(config.value)},
                                   {"source", json_text(source)},
                                   {"is_sensitive", config.is_sensitive},
                                   {"is_read_only", config.read_only}});
  }
  return json::object{{"resource_type", type_name(resource.type)},
                      {"resource_name", json_text(resource.name)},
                      {"configs", sorted_by(std::move(configs), {"name"})}};
}

JsonResult alter_configs(ClusterConnection& cluster, const ConfigResource& resource, const ConfigChanges& changes,
                         std::string_view accepted, bool is_dry_run) {
  if (changes.empty()) return invalid_argument("Name at least one key to change.");
  const auto policy = changes.find("cleanup.policy");
  if (resource.type == ConfigResource::Type::topic && policy != changes.end() && policy->second != "compact")
    if (const auto checked = check_keeps_coordinator_state(resource.name, accepted); !checked) return checked.error();
  const auto address = address_for_configs(cluster, resource);
  if (!address) return address.error();
  wire::IncrementalAlterConfigsRequest request{.validate_only = is_dry_run};
  request.resources.push_back({static_cast<std::int8_t>(resource.type), resource.name});
  json::array set;
  json::array deleted;
  for (const auto& [key, value] : changes) {
    request.resources[0].configs.push_back({key, value ? kSet : kDelete, value});
    (value ? set : deleted).push_back(json_text(key));
  }
  const auto response = cluster.call<wire::IncrementalAlterConfigsResponse>(*address, request);
  if (!response) return response.error();
  if (const auto result = only_resource_result(response->responses, resource); !result) return result.error();
  return json::object{{"resource_type", type_name(resource.type)},
                      {"resource_name", json_text(resource.name)},
                      {"set", std::move(set)},
                      {"deleted", std::move(deleted)}};
}

}  // namespace muir::server::operations
