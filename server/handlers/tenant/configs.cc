// DescribeConfigs, AlterConfigs and IncrementalAlterConfigs for tenants: their topics and groups, and a few read-only
// keys of the brokers.
#include <algorithm>
#include <map>
#include <type_traits>

#include <fmt/ranges.h>

#include "server/handlers/steps/forward.h"
#include "server/handlers/steps/tenant_administration.h"
#include "server/handlers/tenant/ordinary_handler.h"
#include "server/handlers/tenant/tenant_apis.h"
#include "server/request/serve.h"
#include "server/runtime/troubles.h"
#include "server/tenancy/tenant/broker_keys.h"
#include "server/tenancy/tenant/tenant.h"
#include "wire/schema/describe_configs_request.h"
#include "wire/schema/describe_configs_response.h"

namespace muir::server {
namespace {

using wire::ErrorCode;
using Entry = wire::DescribeConfigsResponse::DescribeConfigsResourceResult;

constexpr std::int8_t kStaticBrokerConfig = 4;  // Kafka's ConfigSource.

void show_as_tenants_broker(RequestContext& ctx, std::vector<Entry>& entries) {
  std::erase_if(entries, [](const Entry& entry) { return !is_shown_to_tenants(entry.name); });
  for (Entry& entry : entries) {
    entry.read_only = true;
    auto value = tenants_value_of(ctx.session().tenant->settings(), entry.name);
    if (!value) continue;
    entry.value = ctx.keep(std::move(*value));
    entry.config_source = kStaticBrokerConfig;
    entry.synonyms.clear();
  }
}

// The only trouble that a tenant sees is its own full storage.  Any of its users would learn of it by writing.
wire::DescribeConfigsResponse describe_own_troubles(const Tenant& tenant, std::string_view broker_id) {
  wire::DescribeConfigsResponse response;
  auto& result = response.results.emplace_back();
  result.resource_type = static_cast<std::int8_t>(ConfigResourceType::BROKER);
  result.resource_name = broker_id;
  result.configs.push_back({.name = kOwnTenant});  // Tells the client that it is the user of a tenant.
  if (tenant.refusal_of_records().empty()) return response;
  const TroubleKind& kind = kind_of_trouble(Job::full_disk);
  result.configs.push_back({.name = kTroublesKey, .value = kind.name});
  result.configs.back().synonyms = {{"message", tenant.refusal_of_records()},
                                    {"effect", "Records are rejected."},
                                    {"remedy", "Delete records, or ask for a higher limit."}};
  return response;
}

Task<wire::DescribeConfigsResponse> describe_configs(RequestContext& ctx, const wire::DescribeConfigsRequest& request) {
  if (request.resources.size() == 1) {
    const auto& only = request.resources.front();
    if (only.resource_type == kTenantResourceType &&
        only.resource_name.starts_with(ctx.session().tenant->prefix() + std::string(kOwnTenant)))
      co_return co_await describe_tenant(ctx, request);
    if (config_resource_type_of(only.resource_type) == ConfigResourceType::BROKER &&
        only.configuration_keys == std::vector{kTroublesKey})
      co_return describe_own_troubles(*ctx.session().tenant, only.resource_name);
  }
  wire::DescribeConfigsResponse response = co_await handle(ctx, request);
  for (auto& result : response.results) {
    const ConfigResourceType type = config_resource_type_of(result.resource_type);
    if (type == ConfigResourceType::BROKER_LOGGER) result.configs.clear();
    if (type != ConfigResourceType::BROKER) continue;
    constexpr std::size_t kBrokerMicroseconds = 50;
    if (ctx.budget.is_spent(kBrokerMicroseconds)) co_await ctx.budget.next();
    show_as_tenants_broker(ctx, result.configs);
  }
  co_return response;
}

// Every key of a broker is read-only for a tenant.  The message is Kafka's for such keys.
template <class Resource>
ApiErrorView refuse_broker(RequestContext& ctx, const Resource& resource) {
  if (!ctx.may_cluster(auth::Operation::ALTER_CONFIGS))
    return not_authorized(ctx, ErrorCode::CLUSTER_AUTHORIZATION_FAILED, std::nullopt);
  constexpr std::size_t kQuotedBytesMax = 1000;
  std::vector<std::string_view> keys;
  keys.reserve(resource.configs.size());
  for (const auto& config : resource.configs) keys.push_back(config.name);
  const std::string list = fmt::format("{}", fmt::join(keys, ", ")).substr(0, kQuotedBytesMax);
  return {ErrorCode::INVALID_REQUEST, ctx.keep(fmt::format("Cannot update these configs dynamically: [{}]", list))};
}

// Returns no error for the resources that the ordinary handler may get: those that the client may alter, and those
// whose type it refuses itself.
template <class Request, class Resource>
ApiErrorView refusal_for(RequestContext& ctx, const Resource& resource) {
  const ApiErrorView of_operator{ErrorCode::CLUSTER_AUTHORIZATION_FAILED,
                                 "Only the operator of this cluster can alter this resource."};
  switch (config_resource_type_of(resource.resource_type)) {
    case ConfigResourceType::TOPIC:
      if (ctx.may_topic(auth::Operation::ALTER_CONFIGS, StoredTopicView(resource.resource_name))) return {};
      return not_authorized(ctx, ErrorCode::TOPIC_AUTHORIZATION_FAILED, "Topic authorization failed.");
    case ConfigResourceType::GROUP:
      if (ctx.may_group(auth::Operation::ALTER_CONFIGS, StoredGroupView(resource.resource_name))) return {};
      return not_authorized(ctx, ErrorCode::GROUP_AUTHORIZATION_FAILED, "Group authorization failed.");
    case ConfigResourceType::BROKER:
      return refuse_broker(ctx, resource);
    case ConfigResourceType::BROKER_LOGGER:
      return std::is_same_v<Request, wire::AlterConfigsRequest> ? ApiErrorView{} : of_operator;
    case ConfigResourceType::UNKNOWN:
      return {};
    default:
      return of_operator;
  }
}

// Each has the bytes of its settings before the request.
using GrownResources = std::map<ConfigResource, std::int64_t>;

// Applies the tenant's rules and limits to a topic or group.
template <class Resource>
ApiErrorView admit(RequestContext& ctx, BrokerAdmission& admission, Resource& resource, bool replaces_all,
                   GrownResources& grown) {
  const ConfigResource stored{config_resource_type_of(resource.resource_type), std::string(resource.resource_name)};
  if (stored.type != ConfigResourceType::TOPIC && stored.type != ConfigResourceType::GROUP) return {};
  if (auto refusal = admission.rules.admit_settings(resource, ctx.image().configs.of(stored)))
    return kept_refusal(ctx, std::move(refusal));
  const DynamicConfigs none, &existing = ctx.services().metadata.image()->configs.of(stored);
  const std::int64_t before = bytes_of_settings(stored.name, existing);
  const std::int64_t more =
      bytes_after(stored.name, replaces_all ? none : existing, setting_changes(resource.configs)) - before;
  if (more <= 0) return {};
  auto refusal = admission.allowance.take(TopicCounts{}, more);
  if (!refusal) grown.emplace(stored, before);
  return kept_refusal(ctx, std::move(refusal));
}

template <class Request>
Task<ControllerResponse<Request>> alter_configs(RequestContext& ctx, const Request& request) {
  Request allowed{.validate_only = request.validate_only};
  ControllerResponse<Request> refused;
  BrokerAdmission admission(ctx);
  GrownResources grown;
  for (auto resource : request.resources) {
    if (ctx.budget.is_spent(1 + resource.configs.size())) co_await ctx.budget.next();
    ApiErrorView refusal = refusal_for<Request>(ctx, resource);
    if (!refusal) refusal = admit(ctx, admission, resource, std::is_same_v<Request, wire::AlterConfigsRequest>, grown);
    if (refusal)
      refused.responses.push_back({.error_code = refusal.code,
                                   .error_message = refusal.message,
                                   .resource_type = resource.resource_type,
                                   .resource_name = resource.resource_name});
    else
      allowed.resources.push_back(std::move(resource));
  }
  auto response = co_await handle(ctx, allowed);
  for (const auto& result : response.responses) {
    const auto found = grown.find({config_resource_type_of(result.resource_type), std::string(result.resource_name)});
    if (request.validate_only || result.error_code != ErrorCode::NONE || found == grown.end()) continue;
    admission.allowance.expect([found](const MetadataImage& image) {
      return bytes_of_settings(found->first.name, image.configs.of(found->first)) != found->second;
    });
    break;
  }
  co_await admission.allowance.until_counted(ctx.services().shards);
  response.responses.insert(response.responses.end(), refused.responses.begin(), refused.responses.end());
  co_return response;
}

}  // namespace

std::vector<Api> tenant_config_apis() {
  return {make_api<describe_configs>(Listeners::broker),
          make_api<alter_configs<wire::AlterConfigsRequest>>(Listeners::broker),
          make_api<alter_configs<wire::IncrementalAlterConfigsRequest>>(Listeners::broker)};
}

}  // namespace muir::server
