#include "server/handlers/steps/tenant_access.h"

#include <map>
#include <memory>
#include <utility>

#include <fmt/format.h>

#include "server/broker/tenants/tenant_store.h"
#include "server/errors/to_wire.h"
#include "server/handlers/steps/deletion_requests.h"
#include "server/metadata/image/acl_codes.h"
#include "server/request/services.h"
#include "wire/codec/reader.h"
#include "wire/codec/valid_text.h"
#include "wire/schema/alter_user_scram_credentials_request.h"
#include "wire/schema/alter_user_scram_credentials_response.h"
#include "wire/schema/create_acls_request.h"
#include "wire/schema/create_acls_response.h"
#include "wire/schema/delete_acls_request.h"
#include "wire/schema/delete_acls_response.h"
#include "wire/schema/describe_acls_request.h"
#include "wire/schema/describe_acls_response.h"
#include "wire/schema/describe_user_scram_credentials_request.h"
#include "wire/schema/describe_user_scram_credentials_response.h"

namespace muir::server {
namespace {

using wire::ErrorCode;
using AccessResult = BasicResult<OwnedBytes, ApiError>;

// Its functions run on the first shard.
struct AccessCall {
  TenantStore& store;
  std::string tenant;
  wire::Reader reader;
  wire::ApiKey api{};
  std::int16_t version = 0;
  wire::ReplacedTexts replaced{};

  static ApiError malformed() { return {ErrorCode::INVALID_REQUEST, "The request for the tenant is not valid"}; }

  template <class Request>
  bool read(Request& request) {
    return version >= Request::kVersions.min && version <= Request::kVersions.max && decode(reader, version, request) &&
           wire::replace_invalid_text(request, replaced);
  }

  template <class Response>
  AccessResult respond(const Response& response) const {
    wire::Writer writer;
    if (!encode(writer, version, response)) return malformed();
    return writer.take();
  }
};

AccessResult list_tenant_acls(AccessCall& access, const MetadataImage& image) {
  wire::DescribeAclsRequest request;
  if (!access.read(request)) return AccessCall::malformed();
  const auth::AclFilter filter = acl_filter(request);
  wire::DescribeAclsResponse response;
  for (const auto& [id, acl] : image.acls.all()) {
    if (!filter.matches(*acl)) continue;
    auto& resource = response.resources.emplace_back();
    resource.resource_type = static_cast<std::int8_t>(acl->resource_type);
    resource.resource_name = acl->resource_name;
    resource.pattern_type = static_cast<std::int8_t>(acl->pattern_type);
    resource.acls.push_back({acl->principal, acl->host, static_cast<std::int8_t>(acl->operation),
                             static_cast<std::int8_t>(acl->permission)});
  }
  return access.respond(response);
}

AccessResult list_tenant_users(AccessCall& access, const MetadataImage& image) {
  wire::DescribeUserScramCredentialsRequest request;
  if (!access.read(request) || request.users) return AccessCall::malformed();
  wire::DescribeUserScramCredentialsResponse response;
  std::map<std::string_view, std::size_t> positions;
  for (const auto& [key, credential] : image.scram.all()) {
    const auto [position, is_new] = positions.try_emplace(key.user, response.results.size());
    if (is_new) response.results.push_back({.user = key.user});
    response.results[position->second].credential_infos.push_back({key.mechanism, credential->iterations});
  }
  return access.respond(response);
}

// Kafka rejects a request that names a user twice.  But between two requests, the user could set a password with its
// other credential.  Moves the second of such changes into the result.
std::optional<wire::AlterUserScramCredentialsRequest> split_off_second(
    wire::AlterUserScramCredentialsRequest& request) {
  wire::AlterUserScramCredentialsRequest second;
  const auto split = [](auto& changes, auto& rest) {
    if (changes.size() != 2 || changes[0].name != changes[1].name) return false;
    rest.push_back(changes.back());
    changes.pop_back();
    return true;
  };
  if (request.upsertions.empty() && split(request.deletions, second.deletions)) return second;
  if (request.deletions.empty() && split(request.upsertions, second.upsertions)) return second;
  return std::nullopt;
}

// The response has a result for each of two such changes.
Task<Result<KeptTexts>> change_tenant_users(AccessCall& access, wire::AlterUserScramCredentialsRequest& request,
                                            wire::AlterUserScramCredentialsResponse& response,
                                            ControllerRequest surroundings) {
  const auto second = split_off_second(request);
  wire::AlterUserScramCredentialsResponse second_response;
  const DecisionToMake decision(request, response);
  if (!second) co_return co_await access.store.change_access(access.tenant, decision, surroundings);
  const DecisionToMake next(*second, second_response);
  auto texts = co_await access.store.change_access(access.tenant, decision, surroundings, &next);
  response.results.insert(response.results.end(), second_response.results.begin(), second_response.results.end());
  for (auto& result : response.results) {
    result.user = second->deletions.empty() ? second->upsertions.front().name : second->deletions.front().name;
    result.error_message.reset();  // The texts of the first decision were not kept.
  }
  co_return texts;
}

template <class Request, class Response>
Task<Result<KeptTexts>> store_tenant_change(AccessCall& access, Request& request, Response& response,
                                            ControllerRequest surroundings) {
  if constexpr (std::is_same_v<Request, wire::AlterUserScramCredentialsRequest>)
    return change_tenant_users(access, request, response, surroundings);
  else
    return access.store.change_access(access.tenant, DecisionToMake(request, response), surroundings);
}

template <class Request, class Response>
Task<AccessResult> change_tenant_access(AccessCall& access) {
  Request request;
  if (!access.read(request)) co_return AccessCall::malformed();
  Response response;
  ControllerRequest surroundings;
  surroundings.api_version = access.version;
  surroundings.is_forwarded = true;
  const auto texts = co_await store_tenant_change(access, request, response, surroundings);
  if (texts) co_return access.respond(response);
  const ErrorCode code = to_wire(texts.error());
  if (code != ErrorCode::POLICY_VIOLATION) co_return ApiError::with_default_message(code);
  co_return ApiError(code, fmt::format("A tenant may have {} ACLs, credentials and quotas, with {} bytes",
                                       TenantStore::kAccessRecordsMax, TenantStore::kAccessBytesMax));
}

Task<AccessResult> serve_access_at_home(AccessCall& access) {
  using enum wire::ApiKey;
  const auto caught_up = co_await access.store.read_to_end();
  if (!caught_up) co_return ApiError(ErrorCode::REQUEST_TIMED_OUT, "Timed out while reading the tenants");
  const TenantTable::Entry* const entry = access.store.table().find(access.tenant);
  if (entry == nullptr || entry->is_deleted()) {
    co_return ApiError(
        ErrorCode::RESOURCE_NOT_FOUND,
        fmt::format("The tenant {} {}", access.tenant, entry == nullptr ? "does not exist" : "is being deleted"));
  }
  if (access.api == CREATE_ACLS && entry->tenant && !entry->tenant->authorizer().is_configured())
    co_return ApiError(ErrorCode::SECURITY_DISABLED,
                       "The tenant does not enforce ACLs. Set its super.users or acls.enable=true");
  switch (access.api) {
    case DESCRIBE_ACLS:
      co_return list_tenant_acls(access, entry->access);
    case DESCRIBE_USER_SCRAM_CREDENTIALS:
      co_return list_tenant_users(access, entry->access);
    case CREATE_ACLS:
      co_return co_await change_tenant_access<wire::CreateAclsRequest, wire::CreateAclsResponse>(access);
    case DELETE_ACLS:
      co_return co_await change_tenant_access<wire::DeleteAclsRequest, wire::DeleteAclsResponse>(access);
    case ALTER_USER_SCRAM_CREDENTIALS:
      co_return co_await change_tenant_access<wire::AlterUserScramCredentialsRequest,
                                              wire::AlterUserScramCredentialsResponse>(access);
    default:
      co_return AccessCall::malformed();
  }
}

}  // namespace

Task<AccessResult> serve_tenant_access(RequestContext& ctx, std::string tenant, ByteView request) {
  AccessCall access{ctx.services().get<TenantStore>(), std::move(tenant),
                    wire::Reader(request, ctx.decoded_bytes_max())};
  access.api = static_cast<wire::ApiKey>(access.reader.read_int16());
  access.version = access.reader.read_int16();
  const bool reads =
      access.api == wire::ApiKey::DESCRIBE_ACLS || access.api == wire::ApiKey::DESCRIBE_USER_SCRAM_CREDENTIALS;
  const auth::Operation operation = reads ? auth::Operation::DESCRIBE : auth::Operation::ALTER;
  if (!ctx.may_cluster(operation))
    co_return ApiError(ErrorCode::CLUSTER_AUTHORIZATION_FAILED,
                       fmt::format("Request needs {} permission.", name(operation)));
  if (request.size() > TenantStore::kAccessBytesMax) co_return AccessCall::malformed();
  co_await prepare_to_change_access(ctx, access.tenant, access.api);
  const auto serve = [&access] { return serve_access_at_home(access); };
  co_return co_await call(*ctx.services().shards.front(), serve);
}

}  // namespace muir::server
