#include "server/client/admin/tenant_client.h"

#include <fmt/format.h>

#include "server/config/tenant_resource.h"
#include "wire/schema/describe_configs_request.h"
#include "wire/schema/describe_configs_response.h"
#include "wire/schema/incremental_alter_configs_request.h"
#include "wire/schema/incremental_alter_configs_response.h"

namespace muir::server {
namespace {

using wire::ErrorCode;

ClientError without_tenants(const BrokerClient& broker) {
  return client_error(fmt::format("{} is not an operator's listener of a Muir broker that has muir.tenants.listeners",
                                  broker.address()),
                      ErrorCode::UNSUPPORTED_VERSION);
}

template <class Result>
ClientError error_of(const Result& result) {
  const std::string_view message = result.error_message.value_or("");
  return client_error(std::string(message.empty() ? name(result.error_code) : message), result.error_code);
}

}  // namespace

ClientResult<TenantClient> TenantClient::connect(const std::string& bootstrap_servers,
                                                 const std::string& command_config) {
  const auto dialer = Dialer::from_file(command_config);
  if (!dialer) return dialer.error();
  auto broker = BrokerClient::connect_to_any(bootstrap_servers, *dialer);
  if (!broker) return broker.error();
  return TenantClient(std::move(*broker));
}

ClientResult<std::optional<ConfigMap>> TenantClient::describe(std::string_view name) {
  wire::DescribeConfigsRequest request;
  request.resources.push_back({.resource_type = kTenantResourceType, .resource_name = name});
  const auto response = broker_.call<wire::DescribeConfigsResponse>(request);
  if (!response) return response.error();
  if (response->results.size() != 1 || response->results.front().error_code == ErrorCode::INVALID_REQUEST)
    return without_tenants(broker_);
  const auto& result = response->results.front();
  if (result.error_code == ErrorCode::RESOURCE_NOT_FOUND) return std::optional<ConfigMap>();
  if (result.error_code != ErrorCode::NONE) return error_of(result);
  ConfigMap keys;
  for (const auto& config : result.configs) keys.emplace(config.name, config.value.value_or(""));
  return std::optional(std::move(keys));
}

ClientResult<ConfigMap> TenantClient::list() {
  auto states = describe("");
  if (!states) return states.error();
  return std::move(*states).value_or(ConfigMap());
}

ClientResult<> TenantClient::alter(std::string_view name, const Changes& changes) {
  constexpr std::int8_t kSet = 0, kDelete = 1;
  wire::IncrementalAlterConfigsRequest request;
  auto& resource = request.resources.emplace_back();
  resource.resource_type = kTenantResourceType;
  resource.resource_name = name;
  for (const auto& [key, value] : changes)
    resource.configs.push_back({.name = key, .config_operation = value ? kSet : kDelete, .value = value});
  const auto response = broker_.call<wire::IncrementalAlterConfigsResponse>(request);
  if (!response) return response.error();
  if (response->responses.size() != 1) return without_tenants(broker_);
  const auto& result = response->responses.front();
  if (result.error_message.value_or("").starts_with("Unknown resource type")) return without_tenants(broker_);
  if (result.error_code != ErrorCode::NONE) return error_of(result);
  return {};
}

}  // namespace muir::server
