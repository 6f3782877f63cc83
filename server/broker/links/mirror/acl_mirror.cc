#include <set>

#include <fmt/format.h>

#include "auth/acl/acl_fields.h"
#include "server/broker/links/mirror/item_mirror.h"
#include "wire/schema/describe_acls_request.h"
#include "wire/schema/describe_acls_response.h"

namespace muir::server {
namespace {

using auth::Acl;
using AclCreation = wire::CreateAclsRequest::AclCreation;

AclCreation creation_of(const MirrorKey& key) {
  const auto code = [&key](std::size_t index) { return static_cast<std::int8_t>(key[0][index]); };
  return {.resource_type = code(1),
          .resource_name = key[1],
          .resource_pattern_type = code(2),
          .principal = key[2],
          .host = key[3],
          .operation = code(3),
          .permission_type = code(0)};
}

template <class Enum>
bool is_definite(Enum value) {
  return name(value) != name(Enum::UNKNOWN) && value != Enum::ANY;
}

bool is_copied_acl(MirrorPass& pass, const Acl& acl) {
  if (!is_definite(acl.resource_type) || !is_definite(acl.pattern_type) || !is_definite(acl.operation) ||
      !is_definite(acl.permission)) {
    pass.report(
        LinkSeverity::warning, "unknown-acl", acl.principal,
        fmt::format("An ACL on {} is of a kind that Kafka does not have, and is not copied.", acl.resource_name));
    return false;
  }
  if (acl.pattern_type != auth::PatternType::LITERAL || acl.is_wildcard() || acl.permission == auth::Permission::DENY)
    return true;
  if (acl.resource_type == auth::ResourceType::TOPIC) return pass.settings.topics.matches(acl.resource_name);
  if (acl.resource_type == auth::ResourceType::TRANSACTIONAL_ID)
    return pass.settings.transactional_ids.matches(acl.resource_name);
  return acl.resource_type != auth::ResourceType::GROUP || pass.settings.groups.matches(acl.resource_name);
}

bool concerns_nodes(const Acl& acl) {
  if (acl.resource_type == auth::ResourceType::CLUSTER) return true;
  return acl.resource_type == auth::ResourceType::TOPIC &&
         (acl.is_wildcard() || acl.resource_name == "_" || acl.resource_name.starts_with("__"));
}

// Nodes that are no super users have CLUSTER_ACTION by an ACL of this cluster, or because the cluster has no ACL.
// Returns how the source's ACLs could take their rights away, or an empty text.
std::string risk_for_nodes(const BrokerConfig& broker, const ItemMirror& acls) {
  std::set<std::string> nodes;
  bool is_open = broker.allow_everyone_if_no_acl_found;
  for (const auto& [key, unused] : acls.existing()) {
    if (key[1] != auth::kClusterName) continue;
    const Acl acl = acl_of_key(key);
    if (acl.resource_type != auth::ResourceType::CLUSTER) continue;
    is_open = false;
    const bool is_for_nodes = acl.operation == auth::Operation::ALL || acl.operation == auth::Operation::CLUSTER_ACTION;
    if (is_for_nodes && acl.permission == auth::Permission::ALLOW && !acls.is_from_link(key))
      nodes.insert(acl.principal);
  }
  for (const std::string& principal : broker.super_users) nodes.erase(principal);
  if (!is_open && nodes.empty()) return "";
  for (const auto& [key, unused] : acls.wanted()) {
    const Acl acl = acl_of_key(key);
    if (!concerns_nodes(acl) || acls.existing().contains(key)) continue;
    if (is_open && acl.resource_type == auth::ResourceType::CLUSTER)
      return "the first ACL on the cluster ends allow.everyone.if.no.acl.found. First allow All on the cluster here "
             "to the nodes and operators";
    const bool hits = acl.principal == "User:*" || nodes.contains(acl.principal) || nodes.contains("User:*");
    if (acl.permission == auth::Permission::DENY && !nodes.empty() && hits)
      return fmt::format("one denies {} on {} to {}. Add {} to super.users here, or create that ACL yourself",
                         name(acl.operation), acl.resource_name, acl.principal, *nodes.begin());
  }
  return "";
}

Task<LinkResult<>> remove_acls(MirrorPass& pass, const MirrorEdits& edits) {
  wire::DeleteAclsRequest request;
  for (const auto& [key, unused] : edits) {
    const AclCreation acl = creation_of(key);
    request.filters.push_back({.resource_type_filter = acl.resource_type,
                               .resource_name_filter = acl.resource_name,
                               .pattern_type_filter = acl.resource_pattern_type,
                               .principal_filter = acl.principal,
                               .host_filter = acl.host,
                               .operation = acl.operation,
                               .permission_type = acl.permission_type});
  }
  co_return co_await write_in_scope(pass, request, &wire::DeleteAclsResponse::filter_results);
}

Task<LinkResult<>> write_acls(MirrorPass& pass, const MirrorEdits& edits) {
  if (!edits.begin()->second) co_return co_await remove_acls(pass, edits);
  wire::CreateAclsRequest request;
  for (const auto& [key, unused] : edits) request.creations.push_back(creation_of(key));
  co_return co_await write_in_scope(pass, request, &wire::CreateAclsResponse::results);
}

std::optional<Restriction> find_acl_restriction(const MirrorKey& key, const std::optional<std::string>& value) {
  const Acl acl = acl_of_key(key);
  if ((acl.permission == auth::Permission::DENY) != value.has_value()) return std::nullopt;
  return Restriction{.kind = RestrictionKind::acl,
                     .text = fmt::format("the {} ACL {} {} on {} {}{} for {}{}", value ? "new" : "removal of the",
                                         name(acl.permission), name(acl.operation), name(acl.resource_type),
                                         acl.pattern_type == auth::PatternType::PREFIXED ? "prefix " : "",
                                         acl.resource_name, acl.principal, acl.host == "*" ? "" : " from " + acl.host)};
}

// Returns whether the response has ACLs that can be stored here, and reports why not.
bool can_copy_acls(MirrorPass& pass, const wire::DescribeAclsResponse& response) {
  const bool is_enforced =
      pass.tenant ? pass.tenant->authorizer().is_configured() : pass.broker.has_standard_authorizer;
  if (response.error_code == wire::ErrorCode::SECURITY_DISABLED) {
    if (is_enforced)
      pass.report(LinkSeverity::warning, "acls", "", "The source has no ACLs, but its clients will need them here.");
    return false;
  }
  pass.source_has_acls = response.error_code != wire::ErrorCode::NONE || !response.resources.empty();
  if (response.error_code != wire::ErrorCode::NONE) {
    pass.report(is_enforced ? LinkSeverity::error : LinkSeverity::warning, "permission", "ACLs",
                fmt::format("The source does not show its ACLs: {}. Allow Describe on the cluster to the link, or set "
                            "acls.enable=false.",
                            wire::name(response.error_code)));
    return false;
  }
  return is_enforced || pass.tenant;
}

}  // namespace

// The permission comes first, so that denials are created before grants.
MirrorKey key_of_acl(const Acl& acl) {
  const std::string codes{static_cast<char>(acl.permission), static_cast<char>(acl.resource_type),
                          static_cast<char>(acl.pattern_type), static_cast<char>(acl.operation)};
  return {codes, acl.resource_name, acl.principal, acl.host};
}

Acl acl_of_key(const MirrorKey& key) { return auth::acl_of(creation_of(key), creation_of(key)); }

Task<LinkResult<>> mirror_acls(MirrorPass& pass) {
  constexpr std::int8_t kAny = 1;
  const wire::DescribeAclsRequest request{.resource_type_filter = kAny,
                                          .resource_name_filter = std::nullopt,
                                          .pattern_type_filter = kAny,
                                          .principal_filter = std::nullopt,
                                          .host_filter = std::nullopt,
                                          .operation = kAny,
                                          .permission_type = kAny};
  const auto received = co_await pass.source.call_any<wire::DescribeAclsResponse>(request);
  if (!received && !received.error().is_final) co_return received.error();
  const wire::DescribeAclsResponse disabled{.error_code = wire::ErrorCode::SECURITY_DISABLED};
  if (!can_copy_acls(pass, received ? received->message : disabled)) co_return LinkResult<>();

  ItemMirror acls(pass, MirrorKind::acl, "ACLs");
  for (const auto& resource : received->message.resources) {
    for (const auto& entry : resource.acls) {
      if (pass.budget.is_spent(2)) co_await pass.budget.next();
      const Acl acl = auth::acl_of(resource, entry);
      if (is_copied_acl(pass, acl) && !acls.add_wanted(key_of_acl(acl), "")) co_return LinkResult<>();
    }
  }
  const MetadataImagePtr here = access_of_scope(pass);
  for (const auto& [id, acl] : here->acls.all()) {
    if (pass.budget.is_spent(2)) co_await pass.budget.next();
    acls.add_existing(key_of_acl(*acl), "");
  }
  const std::string risk = pass.tenant ? "" : risk_for_nodes(pass.broker, acls);
  if (risk.empty()) co_return co_await acls.apply(write_acls, find_acl_restriction);
  pass.report(LinkSeverity::error, "lockout", "ACLs",
              fmt::format("No ACLs are copied, because they could lock out this cluster's nodes: {}.", risk));
  co_return LinkResult<>();
}

}  // namespace muir::server
