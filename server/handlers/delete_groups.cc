#include <set>

#include "server/broker/services/broker_services.h"
#include "server/broker/share/share_group_service.h"
#include "server/broker/share/share_services.h"
#include "server/request/serve.h"
#include "server/request/services.h"
#include "wire/schema/delete_groups_request.h"
#include "wire/schema/delete_groups_response.h"

namespace muir::server::delete_groups_handler {

using wire::ErrorCode;

// DeleteGroups (API key 42): deletes groups without members, and all their offsets or share partitions.  Versions 0-3.
// The error message of version 3 is for streams groups only.
Task<wire::DeleteGroupsResponse> handle(RequestContext& ctx, const wire::DeleteGroupsRequest& request) {
  wire::DeleteGroupsResponse response;
  std::set<std::string_view> seen;
  std::vector<std::string_view> unauthorized;
  const auto add_result = [&response](std::string_view group, ErrorCode error) {
    auto& result = response.results.emplace_back();
    result.group_id = group;
    result.error_code = error;
  };
  constexpr std::size_t kDeletionMicroseconds = 16;
  for (const std::string_view group_id : request.groups_names) {
    if (ctx.budget.is_spent(kDeletionMicroseconds)) co_await ctx.budget.next();
    if (!seen.insert(group_id).second) continue;
    const StoredGroupView id(group_id);
    if (!ctx.may_access_group(id)) {
      unauthorized.push_back(group_id);
      continue;
    }
    const ErrorCode error = co_await ctx.services().get<BrokerServices>().shares.groups->delete_group(group_id);
    add_result(group_id, error);
  }
  for (const std::string_view group_id : unauthorized) add_result(group_id, ErrorCode::GROUP_AUTHORIZATION_FAILED);
  co_return response;
}

Api api() { return make_api<handle>(Listeners::broker); }

}  // namespace muir::server::delete_groups_handler
