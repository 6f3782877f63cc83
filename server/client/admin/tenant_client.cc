#include "server/client/admin/tenant_client.h"

#include "server/client/connection/tenant_requests.h"
#include "server/config/tenant_resource.h"
#include "wire/schema/api_versions_request.h"
#include "wire/schema/api_versions_response.h"
#include "wire/schema/describe_configs_request.h"
#include "wire/schema/describe_configs_response.h"
#include "wire/schema/incremental_alter_configs_request.h"
#include "wire/schema/incremental_alter_configs_response.h"

namespace muir::server {
namespace {

using wire::ErrorCode;

ClientResult<> send_tenant_changes(BrokerClient& broker, std::string_view name, const TenantClient::Changes& changes,
                                   std::string_view password_id = {}) {
  constexpr std::int8_t kSet = 0, kDelete = 1;
  wire::IncrementalAlterConfigsRequest request;
  auto& resource = request.resources.emplace_back();
  resource.resource_type = kTenantResourceType;
  resource.resource_name = name;
  if (!password_id.empty()) resource.unknown_tagged_fields.add(kDelegatedPasswordTag, as_bytes(password_id));
  for (const auto& [key, value] : changes)
    resource.configs.push_back({.name = key, .config_operation = value ? kSet : kDelete, .value = value});
  const auto response = broker.call<wire::IncrementalAlterConfigsResponse>(request);
  if (!response) return response.error();
  if (response->responses.size() != 1) return without_tenants(broker);
  const auto& result = response->responses.front();
  if (result.error_code != ErrorCode::NONE) return tenant_error(broker, result.error_code, result.error_message);
  return {};
}

}  // namespace

ClientResult<std::optional<ConfigMap>> TenantClient::describe(std::string_view name) {
  // A tenant cannot tell its brokers from those of Apache Kafka.
  const auto served = name.starts_with(kOwnTenant) ? ClientResult<>() : check_serves_tenants(broker_);
  if (!served) return served.error();
  wire::DescribeConfigsRequest request;
  request.resources.push_back({.resource_type = kTenantResourceType, .resource_name = name});
  const auto response = broker_.call<wire::DescribeConfigsResponse>(request);
  if (!response) return response.error();
  if (response->results.size() != 1 || response->results.front().error_code == ErrorCode::INVALID_REQUEST)
    return without_tenants(broker_);
  const auto& result = response->results.front();
  if (result.error_code == ErrorCode::RESOURCE_NOT_FOUND) return std::optional<ConfigMap>();
  if (result.error_code != ErrorCode::NONE) return tenant_error(broker_, result.error_code, result.error_message);
  ConfigMap keys;
  for (const auto& config : result.configs) keys.emplace(config.name, config.value.value_or(""));
  return std::optional(std::move(keys));
}

ClientResult<ConfigMap> TenantClient::describe_existing(const std::string& name) {
  const bool selects_several = name.empty() || name.starts_with('@');
  auto keys = selects_several ? std::optional<ConfigMap>() : describe(name);
  if (!keys) return keys.error();
  if (!*keys) return client_error("The tenant " + name + " does not exist", ErrorCode::RESOURCE_NOT_FOUND);
  return std::move(**keys);
}

ClientResult<ConfigMap> TenantClient::list() {
  auto states = describe("");
  if (!states) return states.error();
  return std::move(*states).value_or(ConfigMap());
}

ClientResult<> TenantClient::alter(std::string_view name, const Changes& changes) {
  constexpr std::size_t kValueBytesMax = 32'767;  // The longest string of Kafka's protocol.
  for (const auto& [key, value] : changes) {
    if (value && value->size() > kValueBytesMax)
      return client_error("The value of " + key + " has more than 32767 bytes", ErrorCode::INVALID_CONFIG);
  }
  if (auto served = check_serves_tenants(broker_); !served) return served;
  return send_tenant_changes(broker_, name, changes);
}

ClientResult<> delegate_to_tenant(BrokerClient& broker, std::string_view tenant, const DelegationValues& values,
                                  std::string_view password_id) {
  TenantClient::Changes keys;
  keys.reserve(values.size());
  for (std::size_t i = 0; i < values.size(); ++i) keys.emplace_back(kDelegationKeys[i], values[i]);
  if (auto sent = send_tenant_changes(broker, tenant, keys, password_id); !sent) return sent;
  // The broker admits the user with the next request, and accepts large requests only after it.
  const auto versions = broker.call<wire::ApiVersionsResponse>(wire::ApiVersionsRequest(), 0);
  if (!versions) return versions.error();
  return {};
}

}  // namespace muir::server
