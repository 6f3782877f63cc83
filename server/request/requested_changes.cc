#include "server/request/requested_changes.h"

#include <algorithm>
#include <map>
#include <utility>

#include <boost/json/serialize.hpp>
#include <fmt/format.h>
#include <fmt/ranges.h>

#include "auth/acl/acl.h"
#include "auth/sasl/scram_credential.h"
#include "server/config/connection_resource.h"
#include "server/config/files/config_text.h"
#include "server/config/tenant_resource.h"
#include "server/metadata/calls/link_call.h"
#include "server/metadata/image/config_resource.h"
#include "server/metadata/image/record_codec.h"
#include "wire/codec/base64.h"
#include "wire/codec/json_members.h"
#include "wire/codec/valid_text.h"
#include "wire/codec/version_codec.h"
#include "wire/schema/alter_client_quotas_request.h"
#include "wire/schema/alter_client_quotas_response.h"
#include "wire/schema/alter_configs_request.h"
#include "wire/schema/alter_configs_response.h"
#include "wire/schema/alter_partition_reassignments_request.h"
#include "wire/schema/alter_partition_reassignments_response.h"
#include "wire/schema/alter_share_group_offsets_request.h"
#include "wire/schema/alter_share_group_offsets_response.h"
#include "wire/schema/alter_user_scram_credentials_request.h"
#include "wire/schema/alter_user_scram_credentials_response.h"
#include "wire/schema/create_acls_request.h"
#include "wire/schema/create_acls_response.h"
#include "wire/schema/create_delegation_token_request.h"
#include "wire/schema/create_delegation_token_response.h"
#include "wire/schema/create_partitions_request.h"
#include "wire/schema/create_partitions_response.h"
#include "wire/schema/create_topics_request.h"
#include "wire/schema/create_topics_response.h"
#include "wire/schema/delete_acls_request.h"
#include "wire/schema/delete_acls_response.h"
#include "wire/schema/delete_groups_request.h"
#include "wire/schema/delete_groups_response.h"
#include "wire/schema/delete_records_request.h"
#include "wire/schema/delete_records_response.h"
#include "wire/schema/delete_share_group_offsets_request.h"
#include "wire/schema/delete_share_group_offsets_response.h"
#include "wire/schema/delete_topics_request.h"
#include "wire/schema/delete_topics_response.h"
#include "wire/schema/incremental_alter_configs_request.h"
#include "wire/schema/incremental_alter_configs_response.h"
#include "wire/schema/offset_delete_request.h"
#include "wire/schema/offset_delete_response.h"
#include "wire/schema/unregister_broker_request.h"
#include "wire/schema/unregister_broker_response.h"
#include "wire/schema/update_features_request.h"
#include "wire/schema/update_features_response.h"
#include "wire/schema/user_scram_credential_record.h"

namespace muir::server::requested_changes {
namespace {

using wire::ErrorCode;
using Outcome = std::optional<ErrorCode>;

constexpr std::size_t kDetailsBytesMax = 4096;  // More than a line shows.

struct Changes {
  void add(std::string_view type, std::string_view name, Outcome outcome, std::string details = {}) const {
    visit({exchange.api, type, std::string(name), std::move(details), outcome, {}});
  }

  const EncodedExchange& exchange;
  const std::function<void(const RequestedChange&)>& visit;
};

std::string_view scram_name(std::int8_t mechanism) {
  const auto known = auth::scram_mechanism(mechanism);
  return known ? auth::to_text(*known) : "UNKNOWN";
}

void add_detail(std::string& details, std::string_view one) {
  if (details.size() < kDetailsBytesMax) details.append(details.empty() ? "" : ", ").append(one);
}

// Finds the results of a response, whose order may differ from that of the request.
template <class Key = std::string_view>
class Outcomes {
 public:
  template <class Results, class KeyOf>
  Outcomes(const Results& results, const KeyOf& key_of) {
    for (const auto& result : results) set(std::invoke(key_of, result), error_of(result));
  }

  Outcome of(const Key& key) const {
    const auto found = codes_.find(key);
    return found == codes_.end() ? Outcome() : found->second;
  }

 private:
  // If a request names something twice, a failure must not hide the success.
  void set(const Key& key, ErrorCode code) {
    if (!codes_.emplace(key, code).second && code == ErrorCode::NONE) codes_[key] = code;
  }

  // A topic counts as changed if one of its partitions is.
  template <class Result>
  static ErrorCode error_of(const Result& result) {
    if constexpr (requires { result.partitions; }) {
      for (const auto& partition : result.partitions)
        if (partition.error_code == ErrorCode::NONE) return ErrorCode::NONE;
      return result.partitions.empty() ? ErrorCode::INVALID_REQUEST : result.partitions.front().error_code;
    } else {
      return result.error_code;
    }
  }

  std::map<Key, ErrorCode> codes_;
};

constexpr auto kByName = [](const auto& result) { return result.name; };

// For a response with one error code at its top.
Outcome whole(const Changes& changes, ErrorCode code) { return changes.exchange.response ? Outcome(code) : Outcome(); }

// The settings of brokers and tenants can be secrets, and so can a value that was rejected.  The list of words is for
// the keys that a cluster of another vendor has.
bool shows_value(std::int8_t type, std::string_view key, Outcome outcome) {
  if (outcome != ErrorCode::NONE) return false;
  if (type == kTenantResourceType)
    return key == "state" || key == "networks" || key == "super.users" || key == "acls.enable" ||
           key.starts_with("max.");
  if (type == static_cast<std::int8_t>(ConfigResourceType::BROKER)) return false;
  if (type == static_cast<std::int8_t>(ConfigResourceType::BROKER_LOGGER)) return true;
  const std::string lower = to_lower(key);
  return std::ranges::none_of(std::array{"password", "secret", "jaas", "token", "key", "user.info"},
                              [&lower](const char* word) { return lower.find(word) != std::string::npos; });
}

template <class Configs>
std::string settings_in(const Configs& configs, std::int8_t type, Outcome outcome) {
  std::string details;
  for (const auto& config : configs) {
    if (type == kTenantResourceType && config.name.starts_with(kTenantCredentialKey)) continue;
    constexpr std::array<std::string_view, 4> kVerbs{"", "unset ", "append ", "subtract "};
    std::size_t verb = 0;
    if constexpr (requires { config.config_operation; }) verb = static_cast<std::uint8_t>(config.config_operation) % 4;
    const bool has_value = verb != 1 && config.value && shows_value(type, config.name, outcome);
    add_detail(details, fmt::format("{}{}{}{}", kVerbs[verb], config.name, has_value ? "=" : "",
                                    has_value ? *config.value : ""));
  }
  return details;
}

std::string_view type_of_settings(std::int8_t type) {
  if (type == kTenantResourceType) return "Tenant";
  switch (config_resource_type_of(type)) {
    case ConfigResourceType::TOPIC:
      return "Topic";
    case ConfigResourceType::GROUP:
      return "Group";
    case ConfigResourceType::BROKER:
      return "Broker";
    case ConfigResourceType::BROKER_LOGGER:
      return "BrokerLogger";
    case ConfigResourceType::CLIENT_METRICS:
      return "ClientMetrics";
    default:
      return "Unknown";
  }
}

template <class Request, class Response>
void describe_settings(const Request& request, const Response& response, const Changes& changes) {
  const auto key_of = [](const auto& one) { return std::pair(one.resource_type, one.resource_name); };
  const Outcomes<std::pair<std::int8_t, std::string_view>> outcomes(response.responses, key_of);
  for (const auto& resource : request.resources) {
    const Outcome outcome = outcomes.of(key_of(resource));
    changes.add(type_of_settings(resource.resource_type), resource.resource_name, outcome,
                settings_in(resource.configs, resource.resource_type, outcome));
  }
}

void describe(const wire::AlterConfigsRequest& request, const wire::AlterConfigsResponse& response,
              const Changes& changes) {
  describe_settings(request, response, changes);
}

using SettingsResource = wire::IncrementalAlterConfigsRequest::AlterConfigsResource;

// Describes a request about the users or ACLs of a tenant, which the operator has sent inside of another one.
void describe_carried(ByteView carried, std::string_view tenant, const wire::IncrementalAlterConfigsResponse& response,
                      const Changes& changes) {
  using enum wire::ApiKey;
  wire::Reader reader(carried);
  EncodedExchange inner{.api = static_cast<wire::ApiKey>(reader.read_int16()), .version = reader.read_int16()};
  if (!reader.ok() ||
      (inner.api != CREATE_ACLS && inner.api != DELETE_ACLS && inner.api != ALTER_USER_SCRAM_CREDENTIALS))
    return;
  inner.request = carried.last(reader.remaining());
  inner.decoded_bytes_max = changes.exchange.decoded_bytes_max;
  const auto* const result = response.responses.empty() ? nullptr : &response.responses.front();
  if (result != nullptr) inner.response = result->unknown_tagged_fields.find(kTenantRequestTag);
  visit_changes(inner, [&](RequestedChange change) {
    change.tenant = tenant;
    if (result != nullptr && result->error_code != ErrorCode::NONE) change.outcome = result->error_code;
    changes.visit(change);
  });
}

void describe_first_users(const SettingsResource& tenant, Outcome outcome, const Changes& changes) {
  for (const auto& config : tenant.configs) {
    if (!config.name.starts_with(kTenantCredentialKey)) continue;
    const OwnedBytes frame = wire::from_base64(config.value.value_or("")).value_or(OwnedBytes());
    const auto head = read_record_head(frame);
    if (!head || head->type != MetadataRecordType::USER_SCRAM_CREDENTIAL_RECORD) continue;
    if (const auto record = decode_record<wire::UserScramCredentialRecord>(*head)) {
      changes.visit({changes.exchange.api, "User", std::string(record->name),
                     fmt::format("set {}", scram_name(record->mechanism)), outcome, tenant.resource_name});
    }
  }
}

// A call about deletions gets a further change for each topic or pattern, so that the tenant's log has it.  A call can
// select its topics by time or by id, so only the response has their names.
void describe_call(const wire::IncrementalAlterConfigsRequest& request,
                   const wire::IncrementalAlterConfigsResponse& response, const Changes& changes) {
  const std::string_view verb = request.resources.front().configs.front().name;
  const PrivateCall known = find_link_call(verb);
  if (!known.is_logged) return;
  const Outcome outcome = response.responses.empty() ? Outcome() : response.responses.front().error_code;
  if (known.kind != PrivateCall::Kind::undo)
    return changes.add("Link", request.resources.front().resource_name, outcome, std::string(verb));
  const auto wanted = read_link_request(request);
  changes.add("Deletions", verb, outcome, wanted ? boost::json::serialize(wanted->body) : "");
  if (!wanted || (outcome && outcome != ErrorCode::NONE && outcome != ErrorCode::REQUEST_TIMED_OUT)) return;
  const std::string_view tenant = json_members::text(wanted->body, "tenant");
  const auto add = [&](std::string_view name) {
    if (!name.empty())
      changes.visit(
          {changes.exchange.api, "Topic", std::string(name), std::string(verb), outcome, tenant == "*" ? "" : tenant});
  };
  const LinkReply reply = read_link_response(response);
  const boost::json::value* const rows =
      reply && reply->is_object() ? reply->get_object().if_contains("deletions") : nullptr;
  if (rows == nullptr || !rows->is_array()) return add(json_members::text(wanted->body, "topic"));
  for (const auto& row : rows->get_array()) {
    const std::string_view name = json_members::text(row, "name"), new_name = json_members::text(row, "new_name");
    add(name);
    if (new_name != name) add(new_name);
  }
}

void describe(const wire::IncrementalAlterConfigsRequest& request,
              const wire::IncrementalAlterConfigsResponse& response, const Changes& changes) {
  const SettingsResource* const only = request.resources.size() == 1 ? &request.resources.front() : nullptr;
  if (only == nullptr || only->configs.empty()) return describe_settings(request, response, changes);
  const std::string_view first_key = only->configs.front().name;
  if (only->resource_type == kLinkResourceType) return describe_call(request, response, changes);
  if (only->resource_type == kConnectionResourceType) {  // The result has another name than the resource.
    const Outcome outcome = response.responses.empty() ? Outcome() : response.responses.front().error_code;
    return changes.add("Connections", "close", outcome, settings_in(only->configs, only->resource_type, outcome));
  }
  if (only->resource_type != kTenantResourceType) return describe_settings(request, response, changes);
  if (first_key == kDelegationKeys.front()) return;
  const auto carried = only->unknown_tagged_fields.find(kTenantRequestTag);
  if (carried && first_key == kTenantRequestKey)
    return describe_carried(*carried, only->resource_name, response, changes);
  describe_settings(request, response, changes);
  describe_first_users(*only, response.responses.empty() ? Outcome() : response.responses.front().error_code, changes);
}

void describe(const wire::CreateTopicsRequest& request, const wire::CreateTopicsResponse& response,
              const Changes& changes) {
  const Outcomes<> outcomes(response.topics, kByName);
  for (const auto& topic : request.topics) {
    const Outcome outcome = outcomes.of(topic.name);
    changes.add("Topic", topic.name, outcome,
                settings_in(topic.configs, static_cast<std::int8_t>(ConfigResourceType::TOPIC), outcome));
  }
}

// Only the response has the name of a topic that is deleted by its id.
void describe(const wire::DeleteTopicsRequest& request, const wire::DeleteTopicsResponse& response,
              const Changes& changes) {
  const auto add = [&changes](const auto& topic, Outcome outcome) {
    changes.add(topic.name ? "Topic" : "TopicId", topic.name ? *topic.name : topic.topic_id.to_string(), outcome);
  };
  for (const auto& topic : response.responses) add(topic, topic.error_code);
  if (changes.exchange.response) return;
  for (const auto& topic : request.topics) add(topic, std::nullopt);
  for (const std::string_view name : request.topic_names) changes.add("Topic", name, std::nullopt);
}

void describe(const wire::CreatePartitionsRequest& request, const wire::CreatePartitionsResponse& response,
              const Changes& changes) {
  const Outcomes<> outcomes(response.results, kByName);
  for (const auto& topic : request.topics)
    changes.add("Topic", topic.name, outcomes.of(topic.name), fmt::format("partitions={}", topic.count));
}

void describe(const wire::DeleteRecordsRequest& request, const wire::DeleteRecordsResponse& response,
              const Changes& changes) {
  const Outcomes<> outcomes(response.topics, kByName);
  for (const auto& topic : request.topics) changes.add("Topic", topic.name, outcomes.of(topic.name));
}

void describe(const wire::AlterPartitionReassignmentsRequest& request,
              const wire::AlterPartitionReassignmentsResponse& response, const Changes& changes) {
  const Outcomes<> outcomes(response.responses, kByName);
  const bool has_failed = response.error_code != ErrorCode::NONE;
  for (const auto& topic : request.topics)
    changes.add("Topic", topic.name, has_failed ? response.error_code : outcomes.of(topic.name));
}

void describe(const wire::DeleteGroupsRequest& request, const wire::DeleteGroupsResponse& response,
              const Changes& changes) {
  const Outcomes<> outcomes(response.results, [](const auto& result) { return result.group_id; });
  for (const std::string_view group : request.groups_names) changes.add("Group", group, outcomes.of(group));
}

// OffsetDelete, and its counterparts for share groups.
template <class Request, class Response>
  requires requires(Request request) { request.group_id; }
void describe(const Request& request, const Response& response, const Changes& changes) {
  changes.add("Group", request.group_id, whole(changes, response.error_code));
}

template <class Acl>
std::string rule_in(const Acl& acl, std::int8_t pattern_type) {
  return fmt::format("{} {} {} from {} on {} {}", auth::name(static_cast<auth::Permission>(acl.permission_type)),
                     acl.principal, auth::name(static_cast<auth::Operation>(acl.operation)), acl.host,
                     auth::name(static_cast<auth::PatternType>(pattern_type)),
                     auth::name(static_cast<auth::ResourceType>(acl.resource_type)));
}

void describe(const wire::CreateAclsRequest& request, const wire::CreateAclsResponse& response,
              const Changes& changes) {
  for (std::size_t i = 0; i < request.creations.size(); ++i) {
    const auto& acl = request.creations[i];
    changes.add("Acl", acl.resource_name, i < response.results.size() ? response.results[i].error_code : Outcome(),
                rule_in(acl, acl.resource_pattern_type));
  }
}

void describe(const wire::DeleteAclsRequest& request, const wire::DeleteAclsResponse& response,
              const Changes& changes) {
  for (std::size_t i = 0; i < request.filters.size(); ++i) {
    const auto* const result = i < response.filter_results.size() ? &response.filter_results[i] : nullptr;
    if (result == nullptr || result->error_code != ErrorCode::NONE) {
      changes.add("AclFilter", request.filters[i].resource_name_filter.value_or(""),
                  result == nullptr ? Outcome() : result->error_code,
                  std::string(request.filters[i].principal_filter.value_or("")));
    }
    if (result == nullptr) continue;
    for (const auto& acl : result->matching_acls)
      changes.add("Acl", acl.resource_name, acl.error_code, rule_in(acl, acl.pattern_type));
  }
}

void describe(const wire::AlterUserScramCredentialsRequest& request,
              const wire::AlterUserScramCredentialsResponse& response, const Changes& changes) {
  const Outcomes<> outcomes(response.results, [](const auto& result) { return result.user; });
  for (const auto& one : request.deletions)
    changes.add("User", one.name, outcomes.of(one.name), fmt::format("delete {}", scram_name(one.mechanism)));
  for (const auto& one : request.upsertions)
    changes.add("User", one.name, outcomes.of(one.name), fmt::format("set {}", scram_name(one.mechanism)));
}

void describe(const wire::AlterClientQuotasRequest& request, const wire::AlterClientQuotasResponse& response,
              const Changes& changes) {
  const auto name_of = [](const auto& entry) {
    std::map<std::string_view, std::string_view> parts;
    for (const auto& part : entry.entity) parts[part.entity_type] = part.entity_name.value_or("<default>");
    std::string name;
    for (const auto& [type, value] : parts) add_detail(name, fmt::format("{}={}", type, value));
    return name;
  };
  const Outcomes<std::string> outcomes(response.entries, name_of);
  for (const auto& entry : request.entries) {
    std::string details;
    for (const auto& op : entry.ops)
      add_detail(details, op.remove ? fmt::format("unset {}", op.key) : fmt::format("{}={}", op.key, op.value));
    const std::string name = name_of(entry);
    changes.add("Quota", name, outcomes.of(name), std::move(details));
  }
}

void describe(const wire::CreateDelegationTokenRequest& request, const wire::CreateDelegationTokenResponse& response,
              const Changes& changes) {
  const std::string_view owner = request.owner_principal_name.value_or(response.principal_name);
  changes.add("DelegationToken", response.token_id, whole(changes, response.error_code),
              fmt::format("owner={}", owner));
}

void describe(const wire::UpdateFeaturesRequest& request, const wire::UpdateFeaturesResponse& response,
              const Changes& changes) {
  const Outcomes<> outcomes(response.results, [](const auto& result) { return result.feature; });
  for (const auto& update : request.feature_updates) {
    const Outcome own = outcomes.of(update.feature);
    changes.add("Feature", update.feature, own ? own : whole(changes, response.error_code),
                fmt::format("level={}", update.max_version_level));
  }
}

void describe(const wire::UnregisterBrokerRequest& request, const wire::UnregisterBrokerResponse& response,
              const Changes& changes) {
  changes.add("Broker", std::to_string(request.broker_id), whole(changes, response.error_code));
}

// A response that is missing or malformed is described as an empty one.
template <class Request, class Response>
void decode_and_describe(EncodedExchange exchange, const std::function<void(const RequestedChange&)>& visit) {
  if (!wire::versions_with_removed(Request::table()).contains(exchange.version)) return;
  wire::VersionCodec codec(exchange.version);
  wire::ReplacedTexts replaced;
  const auto decode = [&](ByteView bytes, auto& message) {
    wire::Reader reader(bytes, exchange.decoded_bytes_max);
    return codec.decode(message.table(), reader, &message) &&
           wire::replace_invalid_text(message, replaced, exchange.decoded_bytes_max);
  };
  Request request;
  if (!decode(exchange.request, request)) return;
  if constexpr (requires { request.validate_only; })
    if (request.validate_only) return;
  Response response;
  if (exchange.response && !decode(*exchange.response, response)) {
    response = {};
    exchange.response.reset();
  }
  describe(request, response, Changes{exchange, visit});
}

struct AuditedApi {
  wire::ApiKey api;
  void (*visit)(EncodedExchange, const std::function<void(const RequestedChange&)>&);
};

template <class Request, class Response>
constexpr AuditedApi kRow{Request::kApiKey, decode_and_describe<Request, Response>};

constexpr AuditedApi kAuditedApis[] = {
    kRow<wire::AlterClientQuotasRequest, wire::AlterClientQuotasResponse>,
    kRow<wire::AlterConfigsRequest, wire::AlterConfigsResponse>,
    kRow<wire::AlterPartitionReassignmentsRequest, wire::AlterPartitionReassignmentsResponse>,
    kRow<wire::AlterShareGroupOffsetsRequest, wire::AlterShareGroupOffsetsResponse>,
    kRow<wire::AlterUserScramCredentialsRequest, wire::AlterUserScramCredentialsResponse>,
    kRow<wire::CreateAclsRequest, wire::CreateAclsResponse>,
    kRow<wire::CreateDelegationTokenRequest, wire::CreateDelegationTokenResponse>,
    kRow<wire::CreatePartitionsRequest, wire::CreatePartitionsResponse>,
    kRow<wire::CreateTopicsRequest, wire::CreateTopicsResponse>,
    kRow<wire::DeleteAclsRequest, wire::DeleteAclsResponse>,
    kRow<wire::DeleteGroupsRequest, wire::DeleteGroupsResponse>,
    kRow<wire::DeleteRecordsRequest, wire::DeleteRecordsResponse>,
    kRow<wire::DeleteShareGroupOffsetsRequest, wire::DeleteShareGroupOffsetsResponse>,
    kRow<wire::DeleteTopicsRequest, wire::DeleteTopicsResponse>,
    kRow<wire::IncrementalAlterConfigsRequest, wire::IncrementalAlterConfigsResponse>,
    kRow<wire::OffsetDeleteRequest, wire::OffsetDeleteResponse>,
    kRow<wire::UnregisterBrokerRequest, wire::UnregisterBrokerResponse>,
    kRow<wire::UpdateFeaturesRequest, wire::UpdateFeaturesResponse>,
};

const AuditedApi* find_audited(wire::ApiKey api) {
  const auto* const found = std::ranges::find(kAuditedApis, api, &AuditedApi::api);
  return found == std::end(kAuditedApis) ? nullptr : found;
}

}  // namespace
}  // namespace muir::server::requested_changes

namespace muir::server {

bool makes_audited_changes(wire::ApiKey api) { return requested_changes::find_audited(api) != nullptr; }

void visit_changes(const EncodedExchange& exchange, const std::function<void(const RequestedChange&)>& visit) {
  if (const auto* const row = requested_changes::find_audited(exchange.api)) row->visit(exchange, visit);
}

}  // namespace muir::server
