#include <algorithm>

#include "server/broker/services/broker_services.h"
#include "server/coordinator/host/group_coordinator.h"
#include "server/coordinator/streams_group/streams_groups.h"
#include "server/metadata/publishing/metadata_cache.h"
#include "server/request/response_list.h"
#include "server/request/serve.h"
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

Task<void> load_topology_verdicts(RequestContext& ctx, const Response::Topology& topology) {
  const auto load = [&ctx](std::string_view topic) {
    return load_topic_verdict(ctx, auth::Operation::DESCRIBE, topic);
  };
  for (const Response::Subtopology& one : *topology.subtopologies) {
    for (const std::string_view topic : one.source_topics) co_await load(topic);
    for (const std::string_view topic : one.repartition_sink_topics) co_await load(topic);
    for (const auto& topic : one.repartition_source_topics) co_await load(topic.name);
    for (const auto& topic : one.state_changelog_topics) co_await load(topic.name);
  }
}

bool may_describe_topics(RequestContext& ctx, const Response::Topology& topology) {
  const auto may = [&ctx](std::string_view topic) { return ctx.may_show_topic(StoredTopicView(topic)); };
  return std::ranges::all_of(*topology.subtopologies, [&may](const Response::Subtopology& one) {
    return std::ranges::all_of(one.source_topics, may) && std::ranges::all_of(one.repartition_sink_topics, may) &&
           std::ranges::all_of(one.repartition_source_topics, may, &Response::TopicInfo::name) &&
           std::ranges::all_of(one.state_changelog_topics, may, &Response::TopicInfo::name);
  });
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
  if (group.topology && ctx.verdicts != nullptr) co_await load_topology_verdicts(ctx, *group.topology);
  if (group.topology && !may_describe_topics(ctx, *group.topology)) {
    group = refuse(group_id, ErrorCode::TOPIC_AUTHORIZATION_FAILED);
    group.error_message = "The described group uses topics that the client is not authorized to describe.";
  }
  if (request.include_authorized_operations && group.error_code == ErrorCode::NONE) {
    co_await load_all_verdicts(ctx, auth::ResourceType::GROUP, group_id);
    group.authorized_operations = ctx.authorized_operations({auth::ResourceType::GROUP, group_id});
  }
  co_return group;
}

}  // namespace

// StreamsGroupDescribe (API key 89): returns the topology, the members and the tasks of streams groups.  Versions 0-1;
// topology descriptions since 1 (KIP-1331).
Task<Response> handle(RequestContext& ctx, const Request& request) {
  const bool is_enabled = streams::is_protocol_enabled(ctx.services().config, ctx.image());
  Response response;
  const auto authorized = co_await authorize_groups(ctx, request.group_ids, is_enabled, response.groups);
  constexpr std::size_t kDescriptionMicroseconds = 50;
  const auto describe_one = [&](std::string_view id) { return describe(ctx, request, id); };
  const auto leave_out = [](std::string_view id) { return refuse(id, ErrorCode::INVALID_REQUEST); };
  co_await describe_each(ctx, authorized, response, response.groups, kDescriptionMicroseconds, describe_one, leave_out);
  co_return response;
}

Api api() { return make_api<handle>(Listeners::broker); }

}  // namespace muir::server::streams_group_describe_handler
