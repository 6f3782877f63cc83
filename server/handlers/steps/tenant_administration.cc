#include "server/handlers/steps/tenant_administration.h"

#include <memory>
#include <utility>

#include "server/broker/tenants/tenant_store.h"
#include "server/kraft/channel/node_services.h"
#include "wire/codec/base64.h"
#include "wire/schema/describe_configs_request.h"
#include "wire/schema/describe_configs_response.h"

namespace muir::server {
namespace {

using wire::ErrorCode;

constexpr std::int8_t kSet = 0, kDelete = 1;  // Kafka's AlterConfigOp.OpType.

struct Description {
  ApiError error;
  ConfigMap keys;
};

Task<Description> describe_at_home(Services& services, std::string name) {
  TenantStore& store = services.get<TenantStore>();
  // Without a leader of their topic, the last known tenants are better than none.
  if (store.is_loaded()) static_cast<void>(co_await store.catch_up());
  if (!store.is_loaded()) co_return Description{{ErrorCode::REQUEST_TIMED_OUT, "The tenants are not loaded yet"}, {}};
  Description description;
  if (name.empty()) {
    for (const auto& [one, entry] : store.table().entries())
      if (entry.exists())
        description.keys[one] = entry.settings.contains("state") ? entry.settings.at("state") : "active";
  } else if (const TenantTable::Entry* const entry = store.table().find(name)) {
    description.keys = describe_tenant(name, *entry, *services.get<NodeServices>().publisher.published());
  } else {
    description.error = {ErrorCode::RESOURCE_NOT_FOUND, fmt::format("The tenant {} does not exist", name)};
  }
  co_return description;
}

ConfigResult<TenantChange> change_of(const wire::IncrementalAlterConfigsRequest& request) {
  if (request.validate_only) return invalid_request("A change of a tenant cannot be validated only");
  const auto& resource = request.resources.front();
  if (auto checked = check_tenant_name(resource.resource_name); !checked) return checked.error();
  TenantChange change{.name = std::string(resource.resource_name)};
  for (const auto& config : resource.configs) {
    if (config.config_operation != kDelete && (config.config_operation != kSet || !config.value))
      return invalid_request("The settings of a tenant can only be set to a value, or deleted");
    if (config.name == kCreateTenantKey) {
      change.kind = TenantChange::Kind::create;
    } else if (config.name.starts_with(kTenantCredentialKey)) {
      change.credentials.push_back(wire::from_base64(config.value.value_or("")).value_or(OwnedBytes()));
    } else {
      auto& value = change.settings[std::string(config.name)];
      if (config.config_operation == kSet) value = *config.value;
    }
  }
  return change;
}

Task<ConfigResult<>> alter(RequestContext& ctx, const wire::IncrementalAlterConfigsRequest& request) {
  auto change = change_of(request);
  if (!change) co_return change.error();
  TenantStore& store = ctx.services().get<TenantStore>();
  const auto make = [&store, &change] { return store.change(std::move(*change)); };
  co_return co_await call(*ctx.services().shards.front(), make);
}

}  // namespace

Task<wire::DescribeConfigsResponse> describe_tenant(RequestContext& ctx, const wire::DescribeConfigsRequest& request) {
  wire::DescribeConfigsResponse response;
  auto& result = response.results.emplace_back();
  result.resource_type = kTenantResourceType;
  result.resource_name = request.resources.front().resource_name;
  const auto description = std::make_shared<Description>();
  ctx.keep_alive(description);
  if (ctx.may_cluster(auth::Operation::DESCRIBE_CONFIGS)) {
    const auto describe = [&] { return describe_at_home(ctx.services(), std::string(result.resource_name)); };
    *description = co_await call(*ctx.services().shards.front(), describe);
  } else {
    description->error = {ErrorCode::CLUSTER_AUTHORIZATION_FAILED, "Request needs DESCRIBE_CONFIGS permission."};
  }
  result.error_code = description->error.code;
  result.error_message = description->error.message;
  for (const auto& [key, value] : description->keys) result.configs.push_back({.name = key, .value = value});
  co_return response;
}

Task<wire::IncrementalAlterConfigsResponse> alter_tenant(RequestContext& ctx,
                                                         const wire::IncrementalAlterConfigsRequest& request) {
  wire::IncrementalAlterConfigsResponse response;
  auto& result = response.responses.emplace_back();
  result.resource_type = kTenantResourceType;
  result.resource_name = request.resources.front().resource_name;
  if (!ctx.may_cluster(auth::Operation::ALTER)) {
    result.error_code = ErrorCode::CLUSTER_AUTHORIZATION_FAILED;
    result.error_message = "Request needs ALTER permission.";
    co_return response;
  }
  const auto altered = co_await alter(ctx, request);
  if (altered) co_return response;
  const bool is_of_value = altered.error().kind == ConfigError::Kind::invalid_config;
  result.error_code = is_of_value ? ErrorCode::INVALID_CONFIG : ErrorCode::INVALID_REQUEST;
  constexpr std::size_t kMessageBytesMax = 2000;
  result.error_message = ctx.keep(altered.error().message.substr(0, kMessageBytesMax));
  co_return response;
}

}  // namespace muir::server
