#include "server/client/admin/acl_explanation.h"

#include <algorithm>

#include <fmt/format.h>

#include "auth/acl/acl_fields.h"
#include "auth/acl/explanation.h"
#include "wire/schema/describe_acls_request.h"
#include "wire/schema/describe_acls_response.h"

namespace muir::server {
namespace {

// Reads a resource such as `topic:orders`.  `cluster` needs no name.
bool read_resource(const std::string& text, AclQuery& query) {
  const auto colon = text.find(':');
  const auto type = auth::resource_type_of(text.substr(0, colon));
  if (!type || *type == auth::ResourceType::ANY) return false;
  query.type = *type;
  if (colon != std::string::npos) query.name = text.substr(colon + 1);
  if (query.type == auth::ResourceType::CLUSTER) query.name = auth::kClusterName;
  return !query.name.empty();
}

wire::DescribeAclsRequest request_of(const AclQuery& query) {
  wire::DescribeAclsRequest request;
  request.resource_type_filter = static_cast<std::int8_t>(query.type);
  request.resource_name_filter = query.name;
  request.principal_filter.reset();
  request.host_filter.reset();
  request.pattern_type_filter = static_cast<std::int8_t>(auth::PatternType::MATCH);
  request.operation = static_cast<std::int8_t>(auth::Operation::ANY);
  request.permission_type = static_cast<std::int8_t>(auth::Permission::ANY);
  return request;
}

std::vector<auth::Acl> acls_of(const wire::DescribeAclsResponse& response) {
  std::vector<auth::Acl> acls;
  for (const auto& resource : response.resources) {
    for (const auto& entry : resource.acls) acls.push_back(auth::acl_of(resource, entry));
  }
  return acls;
}

std::string in_words(const auth::Acl& acl) {
  return fmt::format("{} {} for {} from host {} on {}:{}:{}", name(acl.permission), name(acl.operation), acl.principal,
                     acl.host, name(acl.resource_type), name(acl.pattern_type), acl.resource_name);
}

std::string reason(const auth::Decision& decision, const AclQuery& query) {
  using Rule = auth::Decision::Rule;
  switch (decision.rule) {
    case Rule::super_user:
      return "it is in super.users, to which ACLs do not apply";
    case Rule::acl:
      return in_words(auth::AclIndex::to_acl(decision.acl, query.principal, query.type)) +
             (decision.is_allowed ? "" : "; a DENY overrides every ALLOW");
    case Rule::default_allow:
      return "no ACL matches the resource, and allow.everyone.if.no.acl.found is true";
    default:
      return "no ACL allows it";
  }
}

}  // namespace

ClientResult<AclQuery> AclQuery::parse(const std::string& principal, const std::string& operation,
                                       const std::string& resource, const std::string& host) {
  AclQuery query;
  const auto colon = principal.find(':');
  if (colon == std::string::npos) return client_error("principal must be a type and a name, for example User:alice");
  query.principal = {principal.substr(0, colon), principal.substr(colon + 1)};
  const auto known = auth::operation_of(operation);
  if (!known || *known < auth::Operation::READ)
    return client_error("operation must be one of Kafka's operations: Read, Write, Describe, ...");
  query.operation = *known;
  if (!read_resource(resource, query))
    return client_error("resource must be a type and a name: topic:orders, group:g, transactional-id:x, or cluster");
  query.host = host;
  return query;
}

ClientResult<AclExplanation> explain_access(BrokerClient& broker, const auth::Authorizer& authorizer,
                                            const AclQuery& query) {
  const auto described = broker.call<wire::DescribeAclsResponse>(request_of(query));
  if (!described) return described.error();
  if (described->error_code != wire::ErrorCode::NONE)
    return client_error(fmt::format("{}: {}", wire::name(described->error_code), described->error_message.value_or("")),
                        described->error_code);
  AclExplanation explanation;
  auth::AclIndex index;
  for (const auth::Acl& acl : acls_of(*described)) {
    index.add(acl);
    explanation.acls.push_back({in_words(acl), why_not(acl, query.subject(), query.operation, query.resource())});
  }
  std::ranges::sort(explanation.acls, {}, &AclExplanation::Candidate::acl);
  const auth::Decision decision = authorizer.decide(index, query.subject(), query.operation, query.resource());
  explanation.is_allowed = decision.is_allowed;
  explanation.reason = reason(decision, query);
  return explanation;
}

}  // namespace muir::server
