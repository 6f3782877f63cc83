#include "server/handlers/steps/tenant_administration.h"

#include <algorithm>
#include <memory>
#include <utility>

#include "server/broker/tenants/address_watch.h"
#include "server/broker/tenants/recommended_settings.h"
#include "server/broker/tenants/tenant_store.h"
#include "server/broker/tenants/usage_history.h"
#include "server/config/files/config_text.h"
#include "server/handlers/steps/deletion_requests.h"
#include "server/handlers/steps/tenant_access.h"
#include "server/handlers/steps/tenant_delegation.h"
#include "server/kraft/channel/node_services.h"
#include "server/metadata/state/internal_topics.h"
#include "server/tenancy/tenant/tenant_security.h"
#include "wire/codec/base64.h"
#include "wire/schema/describe_configs_request.h"
#include "wire/schema/describe_configs_response.h"

namespace muir::server {
namespace {

using wire::ErrorCode;

constexpr std::int8_t kSet = 0, kDelete = 1;  // Kafka's AlterConfigOp.OpType.
constexpr std::size_t kTenantMessageBytesMax = 2000;

struct Description {
  ApiError error;
  ConfigMap keys;
};

using TenantResource = wire::IncrementalAlterConfigsRequest::AlterConfigsResource;

ConfigMap find_tenants(std::string_view wanted, const TenantTable& table, const MetadataImage& cluster) {
  ConfigMap found;
  for (const auto& [name, entry] : table.entries()) {
    if (!entry.exists()) continue;
    if (wanted == kUnlimitedTenants) {
      if (!entry.is_deleted() && !has_rule_or_limit(entry.settings)) found[name] = "";
    } else if (wanted == kOpenTenants) {
      if (!entry.is_deleted() && entry.tenant && entry.tenant->settings().is_open_by_default())
        found[name] = std::to_string(entry.access.acls.all().size());
    } else if (const std::string problem = problem_of(name, entry, cluster); !problem.empty()) {
      found[name] = problem.substr(0, kTenantMessageBytesMax);
    }
  }
  return found;
}

// As in Kafka, a listener with SASL asks for certificates only by a key with its own prefix.
bool has_unused_authorities(const BrokerConfig& broker, const TenantSettings& settings) {
  const TenantSecurity* const security = settings.security.get();
  if (security == nullptr || security->authorities_digest().empty() || security->keys().contains("ssl.client.auth"))
    return false;
  const auto listeners = settings.listeners.empty() ? tenant_listeners(broker) : settings.listeners;
  return std::ranges::none_of(broker.broker_listeners, [&](const Endpoint& endpoint) {
    if (!speaks_tls(endpoint.security_protocol) || std::ranges::count(listeners, endpoint.listener_name) == 0)
      return false;
    const auto own =
        broker.given().find(fmt::format("listener.name.{}.ssl.client.auth", to_lower(endpoint.listener_name)));
    return !speaks_sasl(endpoint.security_protocol) || (own != broker.given().end() && own->second != "none");
  });
}

void add_addresses(const Services& services, const Tenant& tenant, ConfigMap& keys) {
  const auto found = TenantAddresses::check(tenant, tenant_endpoints(services), services.clock.wall_ms());
  keys["broker.all.hosts"] = join(found.hosts, ",");
  for (const auto& [node_id, host] : found.hosts_of_brokers) keys[fmt::format("broker.{}.host", node_id)] = host;
  if (!found.next_host.empty()) keys["broker.next.host"] = found.next_host;
  if (!found.problem.empty()) keys["problem"] += (keys["problem"].empty() ? "" : "; ") + found.problem;
  if (!found.warning.empty()) keys["warning"] = found.warning;
  if (has_unused_authorities(services.config, tenant.settings())) {
    keys["warning"] += found.warning.empty() ? "" : "; ";
    keys["warning"] +=
        "the tenant's CAs have no effect, because no listener asks its clients for a certificate: set "
        "ssl.client.auth=required";
  }
}

Task<Description> describe_usage(TenantStore& store, std::string period_text, bool is_for_tenant) {
  auto period = UsagePeriod::parse(period_text);
  if (!period) co_return Description{{ErrorCode::INVALID_CONFIG, period.error().message}, {}};
  auto usage = co_await store.history().query(std::move(*period), is_for_tenant);
  if (!usage) co_return Description{{usage.error().code, usage.error().message}, {}};
  co_return Description{{}, std::move(*usage)};
}

Task<Description> describe_at_home(Services& services, std::string name) {
  TenantStore& store = services.get<TenantStore>();
  // A health check must not wait for the leader of the topic.
  const bool is_check = name == kTenantsWithProblems || name == kUnlimitedTenants || name == kOpenTenants;
  // Without a leader of their topic, the last known tenants are better than none.
  Result<> is_current = ok();
  if (store.is_loaded() && !is_check) is_current = co_await store.read_to_end();
  if (!store.is_loaded()) co_return Description{{ErrorCode::REQUEST_TIMED_OUT, "The tenants are not loaded yet"}, {}};
  if (name.starts_with(kUsageInPeriod))
    co_return co_await describe_usage(store, name.substr(kUsageInPeriod.size()), false);
  Description description;
  if (is_check) {
    description.keys = find_tenants(name, store.table(), *services.get<NodeServices>().publisher.published());
  } else if (name.empty()) {
    for (const auto& [one, entry] : store.table().entries())
      if (entry.exists())
        description.keys[one] = entry.settings.contains("state") ? entry.settings.at("state") : "active";
  } else if (const TenantTable::Entry* const entry = store.table().find(name)) {
    description.keys = describe_tenant(name, *entry, *services.get<NodeServices>().publisher.published());
    if (entry->tenant && !entry->is_deleted()) add_addresses(services, *entry->tenant, description.keys);
    if (!is_current) description.keys.emplace(kTenantIsOutdatedKey, "true");
  } else {
    description.error = {ErrorCode::RESOURCE_NOT_FOUND, fmt::format("The tenant {} does not exist", name)};
  }
  co_return description;
}

// A tenant gets nothing about brokers and security, nor the usage of an earlier tenant that had its name.
Task<Description> describe_for_tenant(Services& services, std::string tenant, std::string cluster_id,
                                      std::string name) {
  TenantStore& store = services.get<TenantStore>();
  const TenantTable::Entry* const entry = store.table().find(tenant);
  Description description;
  if (name.starts_with(kOwnUsageInPeriod)) {
    if (std::ranges::count(name, '/') != 2) co_return Description{{ErrorCode::INVALID_CONFIG, "Expected FROM/TO"}, {}};
    const std::string period = fmt::format("{}/{}", name.substr(kOwnUsageInPeriod.size()), tenant);
    description = co_await describe_usage(store, period, true);
    const std::string own = fmt::format("{}/{}", tenant, cluster_id);
    std::erase_if(description.keys,
                  [&own](const auto& one) { return one.first.find('/') != std::string::npos && one.first != own; });
  } else if (entry != nullptr && entry->cluster_id == cluster_id) {
    description.keys = describe_tenant(tenant, *entry, *services.get<NodeServices>().publisher.published());
    std::erase_if(description.keys, [](const auto& one) {
      return !one.first.starts_with("usage.") && !one.first.starts_with("max.") && one.first != "state" &&
             one.first != kTenantIsFullKey;
    });
    if (description.keys.contains(std::string(kTenantIsFullKey)))
      description.keys["problem"] = entry->tenant->refusal_of_records();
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
    } else if (config.name == kReplaceTenantKey) {
      change.kind = TenantChange::Kind::configure;
      change.replaces_settings = true;
    } else if (config.name == kRecommendedSettingsKey) {
      change.adds_recommended = true;
    } else if (config.name.starts_with(kTenantCredentialKey)) {
      change.credentials.push_back(wire::from_base64(config.value.value_or("")).value_or(OwnedBytes()));
    } else {
      auto& value = change.settings[std::string(config.name)];
      if (config.config_operation == kSet) value = *config.value;
    }
  }
  return change;
}

bool changes_authorizer(const std::pair<const std::string, std::optional<std::string>>& setting) {
  return setting.first == "acls.enable" || setting.first == "allow.everyone.if.no.acl.found" ||
         setting.first == "super.users";
}

Task<ConfigResult<>> alter(RequestContext& ctx, const wire::IncrementalAlterConfigsRequest& request) {
  auto change = change_of(request);
  if (!change) co_return change.error();
  if (change->replaces_settings || std::ranges::any_of(change->settings, changes_authorizer))
    co_await prepare_to_change_access(ctx, change->name, ctx.api_key);
  TenantStore& store = ctx.services().get<TenantStore>();
  const auto make = [&store, &change] { return store.change(std::move(*change)); };
  const auto changed = co_await call(*ctx.services().shards.front(), make);
  if (changed) co_return *changed;
  co_return invalid_request(
      fmt::format("Timed out while writing to the topic {}. It needs offsets.topic.replication.factor brokers when it "
                  "is created, and then a leader and enough in-sync replicas",
                  kTenantsTopic.name));
}

std::optional<TenantDelegation> delegation_in(const TenantResource& resource) {
  const auto key_of = [](const auto& config) { return config.name; };
  if (!std::ranges::equal(resource.configs, kDelegationKeys, {}, key_of)) return std::nullopt;
  const auto value = [&resource](std::size_t index) { return resource.configs[index].value.value_or(""); };
  const ByteView password_id = resource.unknown_tagged_fields.find(kDelegatedPasswordTag).value_or(ByteView());
  return TenantDelegation{resource.resource_name, value(0), value(1), value(2), value(3), as_text(password_id)};
}

std::optional<ByteView> carried_request_in(const TenantResource& resource) {
  if (resource.configs.size() != 1 || resource.configs.front().name != kTenantRequestKey) return std::nullopt;
  return resource.unknown_tagged_fields.find(kTenantRequestTag);
}

Task<ApiError> act_on_tenant(RequestContext& ctx, const wire::IncrementalAlterConfigsRequest& request,
                             wire::UnknownTags& result_fields) {
  const TenantResource& resource = request.resources.front();
  if (const auto delegation = delegation_in(resource); delegation && !request.validate_only)
    co_return delegate_connection(ctx, *delegation);
  if (const auto carried = carried_request_in(resource); carried && !request.validate_only) {
    const std::string tenant(resource.resource_name);
    const auto body = co_await serve_tenant_access(ctx, tenant, *carried);
    if (!body) co_return body.error();
    result_fields.add(kTenantRequestTag, as_bytes(ctx.keep(std::string(as_text(*body)))));
    co_return ApiError();
  }
  if (!ctx.may_cluster(auth::Operation::ALTER))
    co_return ApiError(ErrorCode::CLUSTER_AUTHORIZATION_FAILED, "Request needs ALTER permission.");
  const auto altered = co_await alter(ctx, request);
  if (altered) co_return ApiError();
  if (altered.error().kind == ConfigError::Kind::policy_violation)
    co_return ApiError(ErrorCode::POLICY_VIOLATION, altered.error().message);
  const bool is_of_value = altered.error().kind == ConfigError::Kind::invalid_config;
  co_return ApiError(is_of_value ? ErrorCode::INVALID_CONFIG : ErrorCode::INVALID_REQUEST, altered.error().message);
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
    const Tenant* const tenant = ctx.session().tenant;
    const std::string own_name = tenant == nullptr ? "" : tenant->name(),
                      own_id = tenant == nullptr ? "" : tenant->cluster_id();
    const std::string name(tenant == nullptr ? result.resource_name : tenant->to_client(result.resource_name));
    const auto describe = [&] {
      return own_name.empty() ? describe_at_home(ctx.services(), name)
                              : describe_for_tenant(ctx.services(), own_name, own_id, name);
    };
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
  const ApiError error = co_await act_on_tenant(ctx, request, result.unknown_tagged_fields);
  result.error_code = error.code;
  if (error.message) result.error_message = ctx.keep(error.message->substr(0, kTenantMessageBytesMax));
  co_return response;
}

}  // namespace muir::server
