// DescribeConfigs, AlterConfigs and IncrementalAlterConfigs for tenants: their topics and groups, and a few read-only
// keys of the brokers.
#include <algorithm>
#include <map>
#include <type_traits>

#include <fmt/ranges.h>

#include "server/handlers/steps/forward.h"
#include "server/handlers/tenant/ordinary_handler.h"
#include "server/handlers/tenant/tenant_apis.h"
#include "server/request/serve.h"
#include "server/tenancy/tenant/broker_keys.h"
#include "server/tenancy/tenant/tenant.h"
#include "server/tenancy/tenant/topic_rules.h"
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

Task<wire::DescribeConfigsResponse> describe_configs(RequestContext& ctx, const wire::DescribeConfigsRequest& request) {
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

// Applies the tenant's rules and limits to the topics and groups of one request.  Owner: that request.
class SettingsAdmission {
 public:
  explicit SettingsAdmission(RequestContext& ctx)
      : ctx_(ctx), inherited_(inherited_by_tenant(ctx)), allowance_(allowance_of_tenant(ctx)) {}

  template <class Resource>
  std::optional<ApiErrorView> admit(Resource& resource, bool replaces_all) {
    const ConfigResourceType type = config_resource_type_of(resource.resource_type);
    if (type != ConfigResourceType::TOPIC && type != ConfigResourceType::GROUP) return std::nullopt;
    const ConfigResource stored{type, std::string(resource.resource_name)};
    const TenantSettings& settings = ctx_.session().tenant->settings();
    auto refusal = type == ConfigResourceType::TOPIC
                       ? apply_setting_rules(settings, inherited_, &image_->configs.of(stored), resource.configs)
                       : check_sizes(setting_changes(resource.configs));
    if (!refusal) refusal = take(stored, setting_changes(resource.configs), replaces_all);
    return kept_refusal(ctx_, std::move(refusal));
  }

  // Waits until other requests count the settings that the controller has added.
  template <class Response>
  Task<void> until_counted(const Response& response) {
    for (const auto& result : response.responses) {
      if (result.error_code != ErrorCode::NONE) continue;
      const auto grown =
          bytes_before_.find({config_resource_type_of(result.resource_type), std::string(result.resource_name)});
      if (grown == bytes_before_.end()) continue;
      allowance_.expect([grown](const MetadataImage& image) {
        return bytes_of_settings(grown->first.name, image.configs.of(grown->first)) != grown->second;
      });
      break;
    }
    return allowance_.until_counted(ctx_.services().shards);
  }

 private:
  MaybeTopicRefusal take(const ConfigResource& resource, std::span<const SettingChange> changes, bool replaces_all) {
    const DynamicConfigs none;
    const DynamicConfigs& existing = ctx_.services().metadata.image()->configs.of(resource);
    const std::int64_t before = bytes_of_settings(resource.name, existing);
    const std::int64_t more = bytes_after(resource.name, replaces_all ? none : existing, changes) - before;
    if (more <= 0) return std::nullopt;
    auto refusal = allowance_.take(TopicCounts{}, more);
    if (!refusal) bytes_before_.emplace(resource, before);
    return refusal;
  }

  RequestContext& ctx_;
  const MetadataImagePtr image_ = ctx_.services().metadata.image();  // Admitted resources refer to these two.
  const InheritedValues inherited_;
  MetadataAllowance allowance_;
  std::map<ConfigResource, std::int64_t> bytes_before_;  // Of the resources that grow.
};

// Returns nothing for the resources that the ordinary handler may get: those that the client may alter, and those
// whose type it refuses itself.
template <class Request, class Resource>
std::optional<ApiErrorView> refusal_for(RequestContext& ctx, const Resource& resource) {
  const ApiErrorView of_operator{ErrorCode::CLUSTER_AUTHORIZATION_FAILED,
                                 "Only the operator of this cluster can alter this resource."};
  switch (config_resource_type_of(resource.resource_type)) {
    case ConfigResourceType::TOPIC:
      if (ctx.may_topic(auth::Operation::ALTER_CONFIGS, StoredTopicView(resource.resource_name))) return std::nullopt;
      return not_authorized(ctx, ErrorCode::TOPIC_AUTHORIZATION_FAILED, "Topic authorization failed.");
    case ConfigResourceType::GROUP:
      if (ctx.may_group(auth::Operation::ALTER_CONFIGS, StoredGroupView(resource.resource_name))) return std::nullopt;
      return not_authorized(ctx, ErrorCode::GROUP_AUTHORIZATION_FAILED, "Group authorization failed.");
    case ConfigResourceType::BROKER:
      return refuse_broker(ctx, resource);
    case ConfigResourceType::BROKER_LOGGER:
      return std::is_same_v<Request, wire::AlterConfigsRequest> ? std::nullopt : std::optional(of_operator);
    case ConfigResourceType::UNKNOWN:
      return std::nullopt;
    default:
      return of_operator;
  }
}

template <class Request>
Task<ControllerResponse<Request>> alter_configs(RequestContext& ctx, const Request& request) {
  Request allowed{.validate_only = request.validate_only};
  ControllerResponse<Request> refused;
  SettingsAdmission admission(ctx);
  for (auto resource : request.resources) {
    if (ctx.budget.is_spent(1 + resource.configs.size())) co_await ctx.budget.next();
    auto refusal = refusal_for<Request>(ctx, resource);
    if (!refusal) refusal = admission.admit(resource, std::is_same_v<Request, wire::AlterConfigsRequest>);
    if (!refusal) {
      allowed.resources.push_back(std::move(resource));
      continue;
    }
    auto& result = refused.responses.emplace_back();
    result.resource_type = resource.resource_type;
    result.resource_name = resource.resource_name;
    refusal->set_in(result);
  }
  auto response = co_await handle(ctx, allowed);
  if (!request.validate_only) co_await admission.until_counted(response);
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
