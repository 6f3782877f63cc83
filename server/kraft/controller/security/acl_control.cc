#include "server/kraft/controller/security/acl_control.h"

#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <fmt/format.h>

#include "auth/acl/acl_fields.h"
#include "auth/acl/network.h"
#include "server/kraft/controller/state/record_batch.h"
#include "server/metadata/image/acl_codes.h"

namespace muir::server {
namespace {

using auth::Acl;
using wire::ErrorCode;

ApiError invalid_acl(std::string message) { return {ErrorCode::INVALID_REQUEST, std::move(message)}; }

// Codes that this version does not know have the name of UNKNOWN.
template <class Enum>
bool is_filter_only(Enum value) {
  return name(value) == name(Enum::UNKNOWN) || value == Enum::ANY;
}

ApiError problem_with_host(const std::string& host, FeatureLevel metadata_version) {
  if (host.empty()) return invalid_acl("Host pattern cannot be null or empty");
  if (!auth::Network::is_network(host)) return {};
  if (metadata_version < kAclNetworkLevel)
    return {ErrorCode::UNSUPPORTED_VERSION, "CIDR-based ACL host patterns require metadata version 4.4-IV1 or higher."};
  const auto network = auth::Network::parse(host);
  return network ? ApiError{} : invalid_acl(fmt::format("Invalid CIDR notation '{}': {}", host, network.error()));
}

// The first two are the broker's checks, the rest the controller's; in this order.
ApiError problem_with_acl(const Acl& acl, FeatureLevel metadata_version) {
  if (acl.resource_type == auth::ResourceType::CLUSTER && acl.resource_name != auth::kClusterName)
    return invalid_acl(fmt::format("The only valid name for the CLUSTER resource is {}", auth::kClusterName));
  if (acl.resource_name.empty()) return invalid_acl("Invalid empty resource name");
  if (is_filter_only(acl.resource_type))
    return invalid_acl(fmt::format("Invalid resourceType {}", name(acl.resource_type)));
  if (acl.pattern_type != auth::PatternType::LITERAL && acl.pattern_type != auth::PatternType::PREFIXED)
    return invalid_acl(fmt::format("Invalid patternType {}", name(acl.pattern_type)));
  if (is_filter_only(acl.operation)) return invalid_acl(fmt::format("Invalid operation {}", name(acl.operation)));
  if (is_filter_only(acl.permission))
    return invalid_acl(fmt::format("Invalid permissionType {}", name(acl.permission)));
  if (acl.principal.find(':') == std::string::npos)
    return invalid_acl(
        fmt::format("Could not parse principal from `{}` (no colon is present separating the principal type "
                    "from the principal name)",
                    acl.principal));
  return problem_with_host(acl.host, metadata_version);
}

Uuid new_acl_id(const DecideContext& context) {
  for (;;) {
    const Uuid id = context.new_uuid();
    if (!context.image().acls.all().contains(id)) return id;
  }
}

wire::AccessControlEntryRecord acl_record(const Uuid& id, const Acl& acl) {
  wire::AccessControlEntryRecord record;
  record.id = id;
  record.resource_type = static_cast<std::int8_t>(acl.resource_type);
  record.resource_name = acl.resource_name;
  record.pattern_type = static_cast<std::int8_t>(acl.pattern_type);
  record.principal = acl.principal;
  record.host = acl.host;
  record.operation = static_cast<std::int8_t>(acl.operation);
  record.permission_type = static_cast<std::int8_t>(acl.permission);
  return record;
}

ApiError problem_with_acl(const auth::AclFilter& filter) {
  if (filter.resource_type == auth::ResourceType::UNKNOWN || filter.pattern_type == auth::PatternType::UNKNOWN)
    return invalid_acl("Unknown patternFilter.");
  if (filter.operation == auth::Operation::UNKNOWN || filter.permission == auth::Permission::UNKNOWN)
    return invalid_acl("Unknown entryFilter.");
  return {};
}

// What one filter removes.
class Removal {
 public:
  Removal(Decision<wire::DeleteAclsResponse>& decision, std::set<Uuid>& removed)
      : decision_(decision), removed_(removed) {}

  // False: that is too much for one request.
  bool remove_matching(const DecideContext& context, const auth::AclFilter& filter,
                       wire::DeleteAclsResponse::DeleteAclsFilterResult& result) {
    for (const auto& [id, acl] : context.image().acls.all()) {
      if (!filter.matches(*acl)) continue;
      if (removed_.size() >= RecordBatch::kRecordsPerRequestMax) return false;
      if (!removed_.insert(id).second) repeated_bytes_ += bytes_in_response(*acl);
      if (repeats_too_much()) return false;
      tell(*acl, result);
    }
    return true;
  }

  // Each filter lists all ACLs that it matches, also those that earlier filters have listed.
  bool repeats_too_much() const { return repeated_bytes_ > kRepeatedBytesMax; }

 private:
  // As for the responses that a broker builds: see server/request/response_memory.h.
  static constexpr std::size_t kRepeatedBytesMax = 8 << 20;

  static std::size_t bytes_in_response(const Acl& acl) {
    return sizeof(wire::DeleteAclsResponse::DeleteAclsMatchingAcl) +
           2 * (acl.resource_name.size() + acl.principal.size() + acl.host.size());
  }

  void tell(const Acl& acl, wire::DeleteAclsResponse::DeleteAclsFilterResult& result) {
    auto& told = result.matching_acls.emplace_back();
    told.error_message.reset();
    told.resource_type = static_cast<std::int8_t>(acl.resource_type);
    told.resource_name = decision_.texts.keep(acl.resource_name);
    told.pattern_type = static_cast<std::int8_t>(acl.pattern_type);
    told.principal = decision_.texts.keep(acl.principal);
    told.host = decision_.texts.keep(acl.host);
    told.operation = static_cast<std::int8_t>(acl.operation);
    told.permission_type = static_cast<std::int8_t>(acl.permission);
  }

  Decision<wire::DeleteAclsResponse>& decision_;
  std::set<Uuid>& removed_;
  std::size_t repeated_bytes_ = 0;
};

}  // namespace

Decision<wire::CreateAclsResponse> decide_create_acls(const DecideContext& context,
                                                      const wire::CreateAclsRequest& request) {
  Decision<wire::CreateAclsResponse> decision;
  RecordBatch records;
  auth::AclIndex created;
  std::vector<ApiError> results;
  for (const auto& creation : request.creations) {
    const Acl acl = auth::acl_of(creation, creation);
    const ApiError& problem = results.emplace_back(problem_with_acl(acl, context.metadata_version()));
    if (problem.failed() || context.image().acls.index().contains(acl) || created.contains(acl)) continue;
    created.add(acl);
    records.add(acl_record(new_acl_id(context), acl));
  }
  const ApiError& all = records.problem();
  for (ApiError& error : results) {
    auto& result = decision.response.results.emplace_back();
    if (!error.failed()) error = all;
    result.error_code = error.code;
    if (error.failed()) result.error_message = decision.texts.keep(error.message);
  }
  if (!all.failed()) decision.records = records.take();
  return decision;
}

Decision<wire::DeleteAclsResponse> decide_delete_acls(const DecideContext& context,
                                                      const wire::DeleteAclsRequest& request) {
  Decision<wire::DeleteAclsResponse> decision;
  std::set<Uuid> removed;
  Removal removal(decision, removed);
  for (const auto& asked : request.filters) {
    const auth::AclFilter filter = acl_filter(asked);
    auto& result = decision.response.filter_results.emplace_back();
    const ApiError problem = problem_with_acl(filter);
    result.error_code = problem.code;
    result.error_message = decision.texts.keep(problem.message);
    if (problem.failed()) continue;
    if (removal.remove_matching(context, filter, result)) continue;
    Decision<wire::DeleteAclsResponse> refusal;
    refusal.response.filter_results.resize(request.filters.size());
    for (auto& refused : refusal.response.filter_results) {
      refused.error_code = ErrorCode::INVALID_REQUEST;
      refused.error_message = removal.repeats_too_much()
                                  ? "The filters match the same acls too often. Use fewer filters at once."
                                  : "Cannot remove more than 10000 acls in a single delete operation.";
    }
    return refusal;
  }
  RecordBatch records;
  for (const Uuid& id : removed) {
    wire::RemoveAccessControlEntryRecord record;
    record.id = id;
    records.add(record);
  }
  decision.records = records.take();
  return decision;
}

}  // namespace muir::server
