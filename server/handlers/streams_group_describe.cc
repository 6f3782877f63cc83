#include <algorithm>

#include "server/broker/services/broker_services.h"
#include "server/coordinator/host/group_coordinator.h"
#include "server/coordinator/streams_group/streams_groups.h"
#include "server/metadata/publishing/metadata_cache.h"
#include "server/request/response_list.h"
#include "server/request/serve.h"
#include "server/request/topology_topics.h"
#include "server/request/verdicts.h"
#include "wire/schema/streams_group_describe_request.h"
#include "wire/schema/streams_group_describe_response.h"

namespace muir::server::streams_group_describe_handler {
namespace {

using streams::DescribedGroup;
using wire::ErrorCode;
using Request = wire::StreamsGroupDescribeRequest;
using Response = wire::StreamsGroupDescribeResponse;

DescribedGroup refuse(std::string_view group_id, ErrorCode error) {
  return {.error_code = error, .group_id = group_id};
}

Task<DescribedGroup> describe(RequestContext& ctx, const Request& request, std::string_view group_id) {
  if (group_id.empty()) co_return refuse(group_id, ErrorCode::INVALID_GROUP_ID);
  auto query = [&](const GroupMachine& machine) {
    return machine.kind<streams::StreamsGroups>().describe(group_id, request.include_topology_description);
  };
  const MetadataImagePtr image = ctx.services().metadata.image();
  const auto outcome = co_await ctx.services().get<BrokerServices>().groups.read(image, group_id, query);
  if (outcome.error != ErrorCode::NONE) co_return refuse(group_id, outcome.error);
  ctx.keep_alive(outcome.value);
  DescribedGroup group = std::move(outcome.value->group);
  if (!group.topology) co_return group;
  const std::vector<std::string_view> topics = topics_of_topology(*group.topology->subtopologies);
  for (const std::string_view topic : topics) co_await load_topic_verdict(ctx, auth::Operation::DESCRIBE, topic);
  const auto may_show = [&ctx](std::string_view topic) { return ctx.may_show_topic(StoredTopicView(topic)); };
  if (!std::ranges::all_of(topics, may_show)) {
    group = refuse(group_id, ErrorCode::TOPIC_AUTHORIZATION_FAILED);
    group.error_message = "The described group uses topics that the client is not authorized to describe.";
  }
  co_return group;
}

}  // namespace

// StreamsGroupDescribe (API key 89): returns the topology, the members and the tasks of streams groups.  Versions 0-1;
// topology descriptions since 1 (KIP-1331).
Task<Response> handle(RequestContext& ctx, const Request& request) {
  const GroupDescribing api{.is_enabled = streams::is_protocol_enabled(ctx.services().config, ctx.image()),
                            .microseconds = 50};
  const auto describe_one = [&request](RequestContext& context, std::string_view id) {
    return describe(context, request, id);
  };
  return describe_groups<Response>(ctx, request, request.group_ids, api, describe_one);
}

Api api() { return make_api<handle>(Listeners::broker); }

}  // namespace muir::server::streams_group_describe_handler
