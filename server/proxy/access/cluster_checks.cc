#include <algorithm>
#include <numeric>
#include <set>

#include "server/config/connection_resource.h"
#include "server/config/tenant_resource.h"
#include "server/metadata/calls/link_call.h"
#include "server/metadata/image/config_resource.h"
#include "server/proxy/access/api_check.h"
#include "server/proxy/access/special_checks.h"
#include "server/proxy/access/upstream_admission.h"
#include "server/proxy/access/upstream_lookup.h"
#include "server/request/descriptions/describe_access.h"
#include "server/tenancy/tenant/broker_keys.h"
#include "server/tenancy/tenant/tenant.h"
#include "server/tenancy/tenant/translation_state.h"
#include "wire/schema/alter_client_quotas_request.h"
#include "wire/schema/alter_client_quotas_response.h"
#include "wire/schema/alter_replica_log_dirs_request.h"
#include "wire/schema/alter_replica_log_dirs_response.h"
#include "wire/schema/alter_user_scram_credentials_request.h"
#include "wire/schema/alter_user_scram_credentials_response.h"
#include "wire/schema/describe_configs_response.h"
#include "wire/schema/elect_leaders_request.h"
#include "wire/schema/elect_leaders_response.h"
#include "wire/schema/list_config_resources_response.h"

namespace muir::server {
namespace {

using wire::AnyMessage;
using wire::ApiKey;
using wire::EntityKind;
using wire::ErrorCode;

ConfigResourceType type_of(const MessagePart& resource) {
  return config_resource_type_of(static_cast<std::int8_t>(*resource.number("resource_type")));
}

// The broker writes dead letters itself.  It would require its own prefix at the beginning of the stored name, put
// stored names into the headers, and create the topic without the tenant's limits.
ApiErrorView check_dead_letters(const MessagePart& group) {
  constexpr std::int64_t kDelete = 1;
  const PartList configs = group.list("configs");
  for (std::size_t i = 0; i < configs.size(); ++i) {
    const bool is_set =
        configs[i].number("config_operation") != kDelete && !configs[i].text("value").value_or("").empty();
    if (is_set && configs[i].text("name") == kDeadLetterTopicKey) {
      return {ErrorCode::POLICY_VIOLATION,
              "errors.deadletterqueue.topic.name cannot be set: this cluster is behind a proxy, which cannot deliver "
              "dead letters. Let the application write rejected records to a topic."};
    }
  }
  return {};
}

PrivateCall call_in(PrivateCall::Carrier carrier, const MessagePart& resource) {
  const PartList configs = resource.list("configs");
  if (carrier == PrivateCall::Carrier::alter_link && configs.size() != 1) return {};
  return find_private_call(carrier, configs.size() > 0 ? configs[0].text("name").value_or("") : "");
}

// Checks the requests that describe or alter configurations.  The row's operation applies to each type of resource.
class ConfigsCheck final : public ApiCheck {
 public:
  using ApiCheck::ApiCheck;

 private:
  Task<ApiErrorView> check_request() override {
    co_await admission_.admit(request_);
    co_return co_await ApiCheck::check_request();
  }

  ApiErrorView check_element(const MessagePart& element) override {
    const ConfigResourceType type = type_of(element);
    const std::string_view name = *element.text(EntityKind::config_resource_name);
    if (type == ConfigResourceType::TOPIC) {
      const ApiErrorView why = check_topic(permissions_.configs, name);
      return why ? why : admission_.denial_of(name);
    }
    if (type == ConfigResourceType::GROUP) {
      ApiErrorView why = check(permissions_.configs, {auth::ResourceType::GROUP, name});
      if (!why) why = admission_.denial_of(name, type);
      return why || tenant() == nullptr ? why : check_dead_letters(element);
    }
    const bool alters = rule_.api != ApiKey::DESCRIBE_CONFIGS;
    if (alters && element.number("resource_type") == kLinkResourceType)
      return check_call(call_in(PrivateCall::Carrier::alter_link, element));
    const bool describes_broker = !alters && type == ConfigResourceType::BROKER;
    if (tenant() != nullptr && !describes_broker) return denial(ErrorCode::CLUSTER_AUTHORIZATION_FAILED);
    // The proxy serves these calls itself.  Among other resources, one must not reach a broker as the proxy's own.
    if (element.number("resource_type") == kConnectionResourceType) return denial(ErrorCode::INVALID_REQUEST);
    if (alters && element.number("resource_type") == kTenantResourceType)
      return check(call_in(PrivateCall::Carrier::alter_tenant, element).operation, auth::kCluster);
    return check(permissions_.configs, auth::kCluster);
  }

  // The broker sees the proxy's principal, which may have every permission.
  ApiErrorView check_call(const PrivateCall& call) {
    constexpr ErrorCode kDenied = ErrorCode::CLUSTER_AUTHORIZATION_FAILED;
    if (tenant() != nullptr) return {kDenied, "The proxy does not pass this call on for its tenants."};
    if (call.operation == auth::Operation::CLUSTER_ACTION)
      return {kDenied, "The proxy does not pass on calls between brokers, or calls that it does not know."};
    if (call.checks_topics && ctx_.authorizer().is_configured() &&
        !ctx_.authorizer().is_super_user(ctx_.session().principal)) {
      return {kDenied,
              "The proxy cannot apply its access rules to the topics of this call, so only its super.users may send "
              "it. Connect as one of those, or to a broker."};
    }
    // Earlier releases have required ALTER for every call, so it still suffices.
    if (call.operation == auth::Operation::UNKNOWN || ctx_.may_see(auth::Operation::ALTER, auth::kCluster)) return {};
    return check(call.operation, auth::kCluster);
  }

  void correct(AnyMessage& response) override {
    if (rule_.api == ApiKey::DESCRIBE_CONFIGS) return;
    const PartList results = part(response).results();
    for (std::size_t i = 0; i < results.size(); ++i) {
      const ConfigResourceType type = type_of(results[i]);
      if (type == ConfigResourceType::BROKER || type == ConfigResourceType::BROKER_LOGGER)
        results[i].set_text(EntityKind::error_message, std::nullopt);
    }
  }

  Task<ApiErrorView> check_response(AnyMessage& response) override {
    auto* const described = response.as<wire::DescribeConfigsResponse>();
    if (described == nullptr || tenant() == nullptr) co_return ApiErrorView{};
    const auto is_hidden = [](const auto& config) { return !is_shown_to_tenants(config.name); };
    for (auto& result : described->results) {
      if (ctx_.budget.is_spent(1 + result.configs.size())) co_await ctx_.budget.next();
      if (config_resource_type_of(result.resource_type) != ConfigResourceType::BROKER) continue;
      std::erase_if(result.configs, is_hidden);
      for (auto& config : result.configs) {
        config.read_only = true;
        config.synonyms.clear();
        if (auto own = tenants_value_of(tenant()->settings(), config.name)) config.value = ctx_.keep(std::move(*own));
      }
    }
    co_return ApiErrorView{};
  }

  UpstreamAdmission admission_{ctx_, services_};
};

class ListConfigResourcesCheck final : public ApiCheck {
 public:
  using ApiCheck::ApiCheck;

 private:
  Task<ApiErrorView> check_response(AnyMessage& response) override {
    if (tenant() == nullptr) co_return ApiErrorView{};
    std::erase_if(response.as<wire::ListConfigResourcesResponse>()->config_resources, [](const auto& resource) {
      const ConfigResourceType type = config_resource_type_of(resource.resource_type);
      return type == ConfigResourceType::BROKER_LOGGER || type == ConfigResourceType::CLIENT_METRICS;
    });
    co_return ApiErrorView{};
  }
};

class ElectLeadersCheck final : public ApiCheck {
 public:
  using ApiCheck::ApiCheck;

 private:
  // Without a list, the broker would hold elections for the partitions of all tenants.
  Task<ApiErrorView> check_request() override {
    const ApiErrorView why = check_top_level();
    auto& topics = request<wire::ElectLeadersRequest>().topic_partitions;
    if (why || tenant() == nullptr || topics) co_return why;
    const auto own = co_await look_up_all_topics(services_, tenant()->prefix());
    if (!own) co_return ApiErrorView{ErrorCode::REQUEST_TIMED_OUT};
    is_for_all_ = true;
    topics.emplace();
    for (const auto& [name, count] : *own) {
      auto& topic = topics->emplace_back();
      topic.topic = name;
      topic.partitions.resize(static_cast<std::size_t>(count));
      std::iota(topic.partitions.begin(), topic.partitions.end(), 0);
    }
    co_return ApiErrorView{};
  }

  Task<ApiErrorView> check_response(AnyMessage& response) override {
    if (!is_for_all_) co_return ApiErrorView{};
    for (auto& topic : response.as<wire::ElectLeadersResponse>()->replica_election_results)
      std::erase_if(topic.partition_result,
                    [](const auto& partition) { return partition.error_code == ErrorCode::ELECTION_NOT_NEEDED; });
    co_return ApiErrorView{};
  }

  bool is_for_all_ = false;
};

// The request lists topics by directory, and the response does not.
class AlterReplicaLogDirsCheck final : public ApiCheck {
 public:
  using ApiCheck::ApiCheck;

 private:
  void correct(AnyMessage& response) override {
    auto& results = response.as<wire::AlterReplicaLogDirsResponse>()->results;
    for (const auto& dir : request<wire::AlterReplicaLogDirsRequest>().dirs) {
      for (const auto& topic : dir.topics) {
        auto& result = results.emplace_back();
        result.topic_name = topic.name;
        for (const std::int32_t index : topic.partitions)
          result.partitions.push_back(
              {.partition_index = index, .error_code = ErrorCode::CLUSTER_AUTHORIZATION_FAILED});
      }
    }
  }
};

// Describes the ACLs, SCRAM users and quotas of the proxy or of the tenant.  The broker's handlers authorize it.
class DescribeRulesCheck final : public ApiCheck {
 public:
  using ApiCheck::ApiCheck;

 private:
  Task<ApiErrorView> check_request() override {
    if (rule_.api == ApiKey::DESCRIBE_ACLS) return describe<wire::DescribeAclsRequest>();
    if (rule_.api == ApiKey::DESCRIBE_CLIENT_QUOTAS) return describe<wire::DescribeClientQuotasRequest>();
    return describe<wire::DescribeUserScramCredentialsRequest>();
  }

  template <class Request>
  Task<ApiErrorView> describe() {
    auto described = co_await handle(ctx_, request<Request>());
    AnyMessage response = new_response();
    *response.as<decltype(described)>() = std::move(described);
    respond(std::move(response));
    co_return ApiErrorView{};
  }
};

// Refuses changes of ACLs, SCRAM users and quotas.  Those of the upstream cluster are not the ones that apply here.
class AlterRulesCheck final : public ApiCheck {
 public:
  using ApiCheck::ApiCheck;

 private:
  Task<ApiErrorView> check_request() override {
    why_ = check_top_level();
    if (!why_) why_ = {ErrorCode::POLICY_VIOLATION, where_rules_are()};
    co_return why_;
  }

  std::string_view where_rules_are() const {
    if (tenant() != nullptr) return "ACLs, users and quotas of this cluster can only be changed by its operator.";
    return "ACLs, users and quotas of this proxy are in its configuration file. Change the keys muir.proxy.acl.*, "
           "muir.proxy.scram.* and muir.proxy.quota.* there.";
  }

  void correct(AnyMessage& response) override {
    if (auto* const quotas = response.as<wire::AlterClientQuotasResponse>()) name_entities(*quotas);
    if (auto* const users = response.as<wire::AlterUserScramCredentialsResponse>()) name_users(*users);
  }

  void name_entities(wire::AlterClientQuotasResponse& response) const {
    const auto& entries = request<wire::AlterClientQuotasRequest>().entries;
    for (std::size_t i = 0; i < entries.size(); ++i) {
      for (const auto& name : entries[i].entity)
        response.entries[i].entity.push_back({.entity_type = name.entity_type, .entity_name = name.entity_name});
    }
  }

  void name_users(wire::AlterUserScramCredentialsResponse& response) const {
    const auto& alter = request<wire::AlterUserScramCredentialsRequest>();
    std::set<std::string_view> users;
    for (const auto& deletion : alter.deletions) users.insert(deletion.name);
    for (const auto& upsertion : alter.upsertions) users.insert(upsertion.name);
    response.results.clear();
    for (const std::string_view user : users)
      response.results.push_back({.user = user, .error_code = why_.code, .error_message = why_.message});
  }

  ApiErrorView why_;
};

}  // namespace

const CheckMaker kConfigsCheck = make_check<ConfigsCheck>;
const CheckMaker kListConfigResourcesCheck = make_check<ListConfigResourcesCheck>;
const CheckMaker kElectLeadersCheck = make_check<ElectLeadersCheck>;
const CheckMaker kAlterReplicaLogDirsCheck = make_check<AlterReplicaLogDirsCheck>;
const CheckMaker kDescribeRulesCheck = make_check<DescribeRulesCheck>;
const CheckMaker kAlterRulesCheck = make_check<AlterRulesCheck>;

}  // namespace muir::server
