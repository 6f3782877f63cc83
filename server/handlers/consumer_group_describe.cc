#include <fmt/core.h>

#include "server/broker/services/broker_services.h"
#include "server/coordinator/consumer_group/consumer_groups.h"
#include "server/coordinator/host/group_coordinator.h"
#include "server/metadata/publishing/metadata_cache.h"
#include "server/request/response_list.h"
#include "server/request/serve.h"
#include "server/request/services.h"
#include "server/request/verdicts.h"
#include "wire/schema/consumer_group_describe_request.h"
#include "wire/schema/consumer_group_describe_response.h"

namespace muir::server::consumer_group_describe_handler {
namespace {

using wire::ErrorCode;
using Response = wire::ConsumerGroupDescribeResponse;
using Described = Response::DescribedGroup;

// A copy of a group, for the shard of the connection.
struct Snapshot {
  std::optional<GroupType> type;
  Described group;  // Without id and members.
  std::vector<consumer::ConsumerGroup::Entry> members;
};

Snapshot snapshot_of(const GroupMachine& machine, std::string_view group_id) {
  const auto& groups = machine.kind<consumer::ConsumerGroups>();
  const consumer::ConsumerGroup* group = groups.find(group_id);
  if (group == nullptr) return {.type = machine.type_of(group_id)};
  return {.type = GroupType::consumer,
          .group = {.group_state = group->state(),
                    .group_epoch = group->group_epoch.epoch,
                    .assignment_epoch = group->target_epoch.epoch,
                    .assignor_name = name_of(group->preferred_assignor(groups.settings()))},
          .members = {group->members().begin(), group->members().end()}};
}

Described refuse(std::string_view group_id, ErrorCode error, std::optional<std::string_view> message = std::nullopt) {
  return {.error_code = error, .error_message = message, .group_id = group_id};
}

// Topics that no longer exist are left out.
Response::Assignment to_assignment(const MetadataImage& image, const consumer::Partitions& partitions) {
  Response::Assignment assignment;
  for (auto& topic : consumer::by_topic<Response::TopicPartitions>(partitions)) {
    const TopicImage* known = image.topics.find(topic.topic_id);
    if (known == nullptr) continue;
    topic.topic_name = known->name.name;
    assignment.topic_partitions.push_back(std::move(topic));
  }
  return assignment;
}

Response::Member to_member(const MetadataImage& image, const consumer::ConsumerGroup::Entry& entry) {
  constexpr std::int8_t kClassicMember = 0, kConsumerMember = 1;  // KIP-1099.
  const auto& [metadata, current, target] = entry.second;
  consumer::PartitionEpochs owned = current.assigned;
  owned.insert(current.revoking.begin(), current.revoking.end());
  Response::Member member;
  member.member_id = entry.first;
  member.instance_id = metadata.instance_id;
  member.rack_id = metadata.rack_id;
  member.member_epoch = current.epoch;
  member.client_id = metadata.client_id;
  member.client_host = metadata.client_host;
  member.subscribed_topic_names.assign(metadata.topics.begin(), metadata.topics.end());
  member.subscribed_topic_regex = metadata.regex;
  member.assignment = to_assignment(image, consumer::partitions_of(owned));
  if (target) member.target_assignment = to_assignment(image, *target);
  member.member_type = metadata.classic ? kClassicMember : kConsumerMember;
  return member;
}

bool may_describe(const RequestContext& ctx, const Response::Assignment& assignment) {
  return std::ranges::all_of(assignment.topic_partitions, [&](const Response::TopicPartitions& topic) {
    return ctx.may_show_topic(StoredTopicView(topic.topic_name));
  });
}

Task<Described> describe(RequestContext& ctx, std::string_view id) {
  if (id.empty()) co_return refuse(id, ErrorCode::INVALID_GROUP_ID);
  auto query = [id](const GroupMachine& machine) { return snapshot_of(machine, id); };
  const MetadataImagePtr image = ctx.services().metadata.image();
  auto found = co_await ctx.services().get<BrokerServices>().groups.read(image, id, query);
  if (found.error != ErrorCode::NONE) co_return refuse(id, found.error);
  if (found.value.type != GroupType::consumer) {
    const char* const reason = found.value.type ? "is not a consumer group" : "not found";
    co_return refuse(id, ErrorCode::GROUP_ID_NOT_FOUND, ctx.keep(fmt::format("Group {} {}.", id, reason)));
  }
  const auto snapshot = std::make_shared<Snapshot>(std::move(found.value));
  Described group = snapshot->group;
  group.group_id = id;
  for (const consumer::ConsumerGroup::Entry& entry : snapshot->members) {
    if (ctx.budget.is_spent(1 + entry.second.current.assigned.size())) co_await ctx.budget.next();
    const Response::Member& member = group.members.emplace_back(to_member(ctx.image(), entry));
    for (const auto& topic : member.assignment.topic_partitions)
      co_await load_topic_verdict(ctx, auth::Operation::DESCRIBE, topic.topic_name);
    for (const auto& topic : member.target_assignment.topic_partitions)
      co_await load_topic_verdict(ctx, auth::Operation::DESCRIBE, topic.topic_name);
    if (!may_describe(ctx, member.assignment) || !may_describe(ctx, member.target_assignment)) {
      co_return refuse(id, ErrorCode::TOPIC_AUTHORIZATION_FAILED,
                       "The group has described topic(s) that the client is not authorized to describe.");
    }
  }
  ctx.keep_alive(snapshot);
  co_return group;
}

}  // namespace

// ConsumerGroupDescribe (API key 69): returns the epochs, members and assignments of consumer groups (KIP-848).
// Versions 0-1; the protocol of each member since 1.
Task<Response> handle(RequestContext& ctx, const wire::ConsumerGroupDescribeRequest& request) {
  const GroupDescribing api{.is_enabled = consumer::is_enabled(ctx.services().config, ctx.image()),
                            .full_message = kResponseIsFull};
  return describe_groups<Response>(ctx, request, request.group_ids, api, describe);
}

Api api() { return make_api<handle>(Listeners::broker); }

}  // namespace muir::server::consumer_group_describe_handler
