#include "server/client/admin/acls.h"

#include <set>
#include <tuple>

#include <fmt/format.h>

#include "auth/acl/acl_fields.h"
#include "auth/acl/enum_names.h"
#include "server/client/admin/json_values.h"
#include "server/config/name_flaws.h"
#include "wire/schema/create_acls_request.h"
#include "wire/schema/create_acls_response.h"
#include "wire/schema/delete_acls_request.h"
#include "wire/schema/delete_acls_response.h"
#include "wire/schema/describe_acls_request.h"
#include "wire/schema/describe_acls_response.h"

namespace muir::server::operations {
namespace {

using wire::ErrorCode;

constexpr std::string_view kAclSubject = "the ACLs";

// Sets `value` to the enumerator from `first` to `last` that `text` names.  An empty text keeps the value.
template <class Enum>
OperationResult<> parse_name(std::string_view what, std::string_view text, Enum first, Enum last, Enum& value) {
  if (text.empty() && value != Enum::UNKNOWN) return {};
  std::string names;
  for (int code = static_cast<int>(first); code <= static_cast<int>(last); ++code) {
    const std::string_view name = auth::name(static_cast<Enum>(code));
    names += fmt::format("{}{}", names.empty() ? "" : ", ", name);
    if (!auth::is_spelling_of(text, name)) continue;
    value = static_cast<Enum>(code);
    return {};
  }
  return invalid_argument(fmt::format("The {} must be one of {}, not '{}'.", what, names, text));
}

// Reads `fields` into `acl`, which has the defaults.
OperationResult<auth::Acl> parse(const AclFields& fields, auth::Acl acl, auth::PatternType first_pattern_type) {
  using auth::Operation, auth::PatternType, auth::Permission, auth::ResourceType;
  for (const OperationResult<>& parsed :
       {parse_name("resource type", fields.resource_type, ResourceType::TOPIC, ResourceType::USER, acl.resource_type),
        parse_name("pattern type", fields.pattern_type, first_pattern_type, PatternType::PREFIXED, acl.pattern_type),
        parse_name("operation", fields.operation, Operation::ALL, Operation::TWO_PHASE_COMMIT, acl.operation),
        parse_name("permission", fields.permission, Permission::DENY, Permission::ALLOW, acl.permission)}) {
    if (!parsed) return parsed.error();
  }
  if (!fields.principal.empty() && fields.principal.find(':') == std::string::npos)
    return invalid_argument(fmt::format("A principal has a type and a name, such as User:{}.", fields.principal));
  acl.principal = fields.principal;
  acl.resource_name = fields.resource_name;
  if (acl.resource_type == ResourceType::CLUSTER && acl.resource_name.empty()) acl.resource_name = auth::kClusterName;
  if (!fields.host.empty()) acl.host = fields.host;
  return acl;
}

OperationResult<auth::Acl> parse_acl(const AclFields& fields) {
  const auth::Acl defaults{
      .pattern_type = auth::PatternType::LITERAL, .host = "*", .permission = auth::Permission::ALLOW};
  auto acl = parse(fields, defaults, auth::PatternType::LITERAL);
  if (acl && (acl->principal.empty() || acl->resource_name.empty()))
    return invalid_argument("An ACL needs a principal and the name of a resource.");
  return acl;
}

// The filter that matches every ACL.  Its empty strings stand for null.
auth::Acl any_acl() {
  return {.resource_type = auth::ResourceType::ANY,
          .pattern_type = auth::PatternType::ANY,
          .operation = auth::Operation::ANY,
          .permission = auth::Permission::ANY};
}

// DescribeAcls and DeleteAcls have the same fields.
template <class Filter>
Filter filter_of(const auth::Acl& acl) {
  const auto or_null = [](std::string_view text) { return text.empty() ? std::nullopt : std::optional(text); };
  return {.resource_type_filter = static_cast<std::int8_t>(acl.resource_type),
          .resource_name_filter = or_null(acl.resource_name),
          .pattern_type_filter = static_cast<std::int8_t>(acl.pattern_type),
          .principal_filter = or_null(acl.principal),
          .host_filter = or_null(acl.host),
          .operation = static_cast<std::int8_t>(acl.operation),
          .permission_type = static_cast<std::int8_t>(acl.permission)};
}

json::object result_of(const std::vector<auth::Acl>& acls) {
  json::array listed;
  for (const auth::Acl& acl : acls) {
    listed.push_back(json::object{{"resource_type", json_text(name(acl.resource_type))},
                                  {"resource_name", json_text(acl.resource_name)},
                                  {"pattern_type", json_text(name(acl.pattern_type))},
                                  {"principal", json_text(acl.principal)},
                                  {"host", json_text(acl.host)},
                                  {"operation", json_text(name(acl.operation))},
                                  {"permission", json_text(name(acl.permission))}});
  }
  json::object result;
  result["acls"] = sorted_by(std::move(listed), {"resource_type", "resource_name", "pattern_type", "principal", "host",
                                                 "operation", "permission"});
  return result;
}

OperationResult<std::vector<auth::Acl>> read_acls(ClusterConnection& cluster, const auth::Acl& filter) {
  const auto response =
      cluster.call<wire::DescribeAclsResponse>(kAnyBroker, filter_of<wire::DescribeAclsRequest>(filter));
  if (!response) return response.error();
  if (response->error_code != ErrorCode::NONE)
    return refused(response->error_code, kAclSubject, response->error_message);
  std::vector<auth::Acl> acls;
  for (const auto& resource : response->resources)
    for (const auto& entry : resource.acls) acls.push_back(auth::acl_of(resource, entry));
  return acls;
}

OperationResult<std::vector<auth::Acl>> parse_acls(const std::vector<AclFields>& acls) {
  std::vector<auth::Acl> added;
  for (const AclFields& fields : acls) {
    auto acl = parse_acl(fields);
    if (!acl) return acl.error();
    added.push_back(std::move(*acl));
  }
  return added;
}

JsonResult create_acls(ClusterConnection& cluster, const std::vector<auth::Acl>& added, bool accepts_flaws = false) {
  wire::CreateAclsRequest request;
  for (const auth::Acl& acl : added) {
    if (const auto why = flaw_of_acl(acl); !why.empty() && !accepts_flaws)
      return invalid_argument(
          fmt::format("The ACL of '{}' on '{}' would never match: {}. `muir acl add --accept {}` adds it anyway.",
                      acl.principal, acl.resource_name, why, kNeverMatchesFinding));
    request.creations.push_back({static_cast<std::int8_t>(acl.resource_type), acl.resource_name,
                                 static_cast<std::int8_t>(acl.pattern_type), acl.principal, acl.host,
                                 static_cast<std::int8_t>(acl.operation), static_cast<std::int8_t>(acl.permission)});
  }
  const auto response = cluster.call<wire::CreateAclsResponse>(kAnyBroker, request);
  if (!response) return response.error();
  if (response->results.size() != added.size()) return refused(ErrorCode::UNKNOWN_SERVER_ERROR, kAclSubject);
  for (const auto& result : response->results)
    if (result.error_code != ErrorCode::NONE) return refused(result.error_code, kAclSubject, result.error_message);
  return result_of(added);
}

JsonResult delete_acls(ClusterConnection& cluster, const std::vector<auth::Acl>& filters, bool are_exact) {
  wire::DeleteAclsRequest request;
  for (const auth::Acl& filter : filters) {
    auto& sent = request.filters.emplace_back(filter_of<wire::DeleteAclsRequest::DeleteAclsFilter>(filter));
    if (are_exact) sent.host_filter = filter.host;  // A stored ACL can have an empty host.
  }
  const auto response = cluster.call<wire::DeleteAclsResponse>(kAnyBroker, request);
  if (!response) return response.error();
  std::vector<auth::Acl> removed;
  for (const auto& result : response->filter_results) {
    if (result.error_code != ErrorCode::NONE) return refused(result.error_code, kAclSubject, result.error_message);
    for (const auto& acl : result.matching_acls) {
      if (acl.error_code != ErrorCode::NONE) return refused(acl.error_code, kAclSubject, acl.error_message);
      removed.push_back(auth::acl_of(acl, acl));
    }
  }
  return result_of(removed);
}

std::vector<auth::Acl> acls_without(std::vector<auth::Acl> acls, const std::vector<auth::Acl>& others) {
  const auto key_of = [](const auth::Acl& acl) {
    return std::tie(acl.resource_type, acl.resource_name, acl.pattern_type, acl.principal, acl.host, acl.operation,
                    acl.permission);
  };
  std::set<decltype(key_of(others.front()))> keys;
  for (const auth::Acl& acl : others) keys.insert(key_of(acl));
  std::erase_if(acls, [&](const auth::Acl& acl) { return keys.contains(key_of(acl)); });
  return acls;
}

}  // namespace

OperationResult<std::vector<std::string>> read_names_with_acls(ClusterConnection& cluster, auth::ResourceType type) {
  auth::Acl filter = any_acl();
  filter.resource_type = type;
  const auto acls = read_acls(cluster, filter);
  if (!acls) return acls.error();
  std::set<std::string> names;
  for (const auth::Acl& acl : *acls) names.insert(acl.resource_name);
  return std::vector(names.begin(), names.end());
}

JsonResult list_acls(ClusterConnection& cluster, const AclFields& filter) {
  const auto parsed = parse(filter, any_acl(), auth::PatternType::MATCH);
  if (!parsed) return parsed.error();
  const auto acls = read_acls(cluster, *parsed);
  if (!acls) return acls.error();
  return result_of(*acls);
}

JsonResult add_acls(ClusterConnection& cluster, const std::vector<AclFields>& acls, std::string_view accepted) {
  if (!accepted.empty() && accepted != kNeverMatchesFinding)
    return invalid_argument(fmt::format("The only finding that can be accepted here is {}.", kNeverMatchesFinding));
  const auto parsed = parse_acls(acls);
  if (!parsed) return parsed.error();
  return create_acls(cluster, *parsed, !accepted.empty());
}

JsonResult remove_acls(ClusterConnection& cluster, const AclFields& filter) {
  const auto parsed = parse(filter, any_acl(), auth::PatternType::MATCH);
  if (!parsed) return parsed.error();
  if (*parsed == any_acl()) return invalid_argument("Name at least one field of the ACLs to remove.");
  return delete_acls(cluster, {*parsed}, false);
}

JsonResult replace_acls(ClusterConnection& cluster, const std::vector<AclFields>& acls) {
  const auto wanted = parse_acls(acls);
  if (!wanted) return wanted.error();
  const auto present = read_acls(cluster, any_acl());
  if (!present) return present.error();
  if (const auto missing = acls_without(*wanted, *present); !missing.empty())
    if (auto added = create_acls(cluster, missing); !added) return added;
  if (const auto unwanted = acls_without(*present, *wanted); !unwanted.empty())
    if (auto removed = delete_acls(cluster, unwanted, true); !removed) return removed;
  return list_acls(cluster, {});
}

}  // namespace muir::server::operations
