#include "server/client/admin/tenants.h"

#include <charconv>

#include "server/client/admin/json_values.h"
#include "server/config/config_text.h"
#include "server/config/tenant_resource.h"
#include "wire/schema/describe_configs_request.h"
#include "wire/schema/describe_configs_response.h"

namespace muir::server::operations {
namespace {

constexpr std::string_view kUsageOfTenant = "usage.";

json::value tenant_figure(std::string_view text) {
  std::int64_t number = 0;
  return std::from_chars(text.begin(), text.end(), number).ec == std::errc() ? json::value(number) : json::value();
}

}  // namespace

json::object tenant_json(std::string_view name, const ConfigMap& description) {
  json::object tenant{{"name", json_text(name)}, {"state", nullptr}, {"problem", nullptr}};
  json::object settings, usage;
  json::array stopped;
  for (const auto& [key, value] : description) {
    if (key.starts_with(kUsageOfTenant))
      usage[key.substr(kUsageOfTenant.size())] = tenant_figure(value);
    else
      (key == "state" ? tenant : settings)[key] = json_text(value);
    if (key == "problem") tenant[key] = json_text(value);
    if (key == "stopped.brokers")
      for (const std::string& id : split_list(value)) stopped.push_back(tenant_figure(id));
  }
  tenant["stopped_brokers"] = std::move(stopped);
  tenant["settings"] = std::move(settings);
  tenant["usage"] = std::move(usage);
  return tenant;
}

json::object changed_tenant_json(TenantClient& client, const std::string& name) {
  const auto description = client.describe_existing(name);
  if (description) return tenant_json(name, *description);
  json::array warnings;
  add_warnings(warnings, {operation_error(description.error())});
  return {{"name", json_text(name)}, {"warnings", std::move(warnings)}};
}

json::object deletion_json(std::string_view name, const ConfigMap& last, bool is_complete) {
  json::object tenant = tenant_json(name, last);
  if (is_complete) tenant["stopped_brokers"].emplace_array();
  return {{"name", tenant["name"]},
          {"state", "deleted"},
          {"is_complete", is_complete},
          {"stopped_brokers", tenant["stopped_brokers"]},
          {"usage", tenant["usage"]}};
}

bool is_reported_by_broker(std::string_view key) {
  return key.starts_with(kUsageOfTenant) || key.starts_with("broker.") || key.starts_with("key.rotation.") ||
         key == "problem" || key == "waiting.for" || key == "stopped.brokers" || key == "cluster.id" || key == "prefix";
}

OperationResult<ConfigMap> find_tenants(ClusterConnection& cluster, const ClusterLayout& layout,
                                        std::string_view selection) {
  ConfigMap found;
  if (!layout.topics.contains("__muir_tenants")) return found;
  wire::DescribeConfigsRequest request;
  request.resources.push_back({.resource_type = kTenantResourceType, .resource_name = selection});
  const auto response = cluster.call<wire::DescribeConfigsResponse>(kAnyBroker, request);
  if (!response) return response.error();
  for (const auto& result : response->results) {
    if (result.error_code != wire::ErrorCode::NONE)
      return refused(result.error_code, "", "The tenants were not checked, because this broker does not report them.");
    for (const auto& config : result.configs) found.emplace(config.name, config.value.value_or(""));
  }
  return found;
}

}  // namespace muir::server::operations
