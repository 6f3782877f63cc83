#include <map>
#include <string_view>
#include <tuple>

#include "server/metadata/image/acl_codes.h"
#include "server/metadata/image/metadata_image.h"
#include "server/request/descriptions/describe_access.h"
#include "server/request/services.h"
#include "server/request/verdicts.h"

namespace muir::server::describe_acls_handler {

using wire::ErrorCode;
using Response = wire::DescribeAclsResponse;

Task<Response> handle(RequestContext& ctx, const wire::DescribeAclsRequest& request) {
  if (!ctx.may_access_cluster())
    co_return Response{.error_code = ErrorCode::CLUSTER_AUTHORIZATION_FAILED,
                       .error_message = "Request needs DESCRIBE permission."};
  if (ignores_acls(ctx))
    co_return Response{.error_code = ErrorCode::UNKNOWN_SERVER_ERROR, .error_message = kAclsAreIgnored};
  if (!ctx.authorizer().is_configured())
    co_return Response{.error_code = ErrorCode::SECURITY_DISABLED,
                       .error_message = "No Authorizer is configured on the broker"};

  const auth::AclFilter filter = acl_filter(request);
  using Pattern = std::tuple<auth::ResourceType, std::string_view, auth::PatternType>;
  std::map<Pattern, std::vector<Response::AclDescription>> by_pattern;
  for (const auto& [id, acl] : ctx.access_image().acls.all()) {
    if (ctx.budget.is_spent(1)) co_await ctx.budget.next();
    if (!filter.matches(*acl)) continue;
    auto& described = by_pattern[{acl->resource_type, acl->resource_name, acl->pattern_type}].emplace_back();
    described.principal = acl->principal;
    described.host = acl->host;
    described.operation = static_cast<std::int8_t>(acl->operation);
    described.permission_type = static_cast<std::int8_t>(acl->permission);
  }
  Response response;
  for (auto& [pattern, described] : by_pattern) {
    if (ctx.budget.is_spent(1)) co_await ctx.budget.next();
    auto& resource = response.resources.emplace_back();
    const auto& [type, name, pattern_type] = pattern;
    resource.resource_type = static_cast<std::int8_t>(type);
    resource.resource_name = name;
    resource.pattern_type = static_cast<std::int8_t>(pattern_type);
    resource.acls = std::move(described);
  }
  co_return response;
}

}  // namespace muir::server::describe_acls_handler
