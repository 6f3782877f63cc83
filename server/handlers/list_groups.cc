#include <algorithm>

#include "server/broker/services/broker_services.h"
#include "server/config/files/config_text.h"
#include "server/coordinator/host/group_coordinator.h"
#include "server/request/serve.h"
#include "server/request/services.h"
#include "server/request/verdicts.h"
#include "server/tenancy/tenant/tenant.h"
#include "wire/base/text.h"
#include "wire/schema/list_groups_request.h"
#include "wire/schema/list_groups_response.h"

namespace muir::server::list_groups_handler {
namespace {

using wire::ErrorCode;
using Response = wire::ListGroupsResponse;

// Returns whether the filter accepts the value.  An empty filter accepts every value, and unknown names accept none.
bool passes(const std::vector<std::string_view>& filter, std::string_view value) {
  return filter.empty() ||
         std::ranges::any_of(filter, [&](std::string_view one) { return equals_ignoring_case(trim(one), value); });
}

// Kafka's filter spells one state of streams groups differently than its response.
bool passes_state(const std::vector<std::string_view>& filter, std::string_view state) {
  return passes(filter, state == "NotReady" ? "not_ready" : state);
}

}  // namespace

// ListGroups (API key 16): returns the groups that this broker coordinates.  Versions 0-5; states since 4 (KIP-518),
// types since 5 (KIP-848).
Task<Response> handle(RequestContext& ctx, const wire::ListGroupsRequest& request) {
  const auto listings = std::make_shared<std::vector<GroupListing>>();
  ctx.keep_alive(listings);
  const Tenant* const tenant = ctx.session().tenant;
  const std::string prefix = tenant != nullptr ? tenant->prefix() : "";
  const auto collect = [&listings, &prefix](const GroupMachine& machine) {
    for (GroupListing& listing : machine.list(prefix)) listings->push_back(std::move(listing));
  };
  const bool all_loaded = co_await ctx.services().get<BrokerServices>().groups.for_each(collect);
  Response response;
  if (!all_loaded) {
    response.error_code = ErrorCode::COORDINATOR_LOAD_IN_PROGRESS;
    co_return response;
  }
  const bool may_see_all = ctx.may_see(auth::Operation::DESCRIBE, auth::kCluster);
  for (const GroupListing& listing : *listings) {
    if (ctx.budget.is_spent(1)) co_await ctx.budget.next();
    const StoredGroupView id(listing.group_id);
    if (!ctx.owns(id) || !passes_state(request.states_filter, listing.state)) continue;
    if (!passes(request.types_filter, name_of(listing.type))) continue;
    if (!may_see_all) co_await load_verdict(ctx, auth::Operation::DESCRIBE, auth::ResourceType::GROUP, id.id);
    if (!may_see_all && !ctx.may_see_group(auth::Operation::DESCRIBE, id)) continue;
    auto& group = response.groups.emplace_back();
    group.group_id = id.id;
    group.protocol_type = listing.protocol_type;
    group.group_state = listing.state;
    group.group_type = name_of(listing.type);
  }
  co_return response;
}

Api api() { return make_api<handle>(Listeners::broker); }

}  // namespace muir::server::list_groups_handler
