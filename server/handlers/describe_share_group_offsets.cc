#include <map>
#include <utility>

#include "server/broker/services/broker_services.h"
#include "server/broker/share/share_group_service.h"
#include "server/broker/share/share_services.h"
#include "server/metadata/image/metadata_image.h"
#include "server/request/response_list.h"
#include "server/request/serve.h"
#include "server/request/services.h"
#include "server/request/verdicts.h"
#include "wire/schema/describe_share_group_offsets_request.h"
#include "wire/schema/describe_share_group_offsets_response.h"

namespace muir::server::describe_share_group_offsets_handler {
namespace {

using wire::ErrorCode;
using Request = wire::DescribeShareGroupOffsetsRequest;
using Response = wire::DescribeShareGroupOffsetsResponse;
using RequestedTopic = Request::DescribeShareGroupOffsetsRequestTopic;
using Group = Response::DescribeShareGroupOffsetsResponseGroup;
using Topic = Response::DescribeShareGroupOffsetsResponseTopic;

void add_partition(Topic& topic, const SharePartitionOffset& offset) {
  auto& partition = topic.partitions.emplace_back();
  partition.partition_index = offset.partition;
  partition.start_offset = offset.start_offset;
  partition.leader_epoch = offset.leader_epoch;
  partition.lag = offset.lag;
  partition.error_code = offset.error;
  if (offset.error != ErrorCode::NONE) partition.error_message = share_error_message(offset.error);
}

Task<void> describe_all(RequestContext& ctx, Group& group) {
  ShareGroupService& service = *ctx.services().get<BrokerServices>().shares.groups;
  std::vector<SharePartitionOffset> offsets;
  group.error_code = co_await service.list_partitions(group.group_id, offsets);
  if (group.error_code != ErrorCode::NONE) {
    group.error_message = share_error_message(group.error_code);
    co_return;
  }
  for (const SharePartitionOffset& offset : offsets)
    co_await load_topic_verdict(ctx, auth::Operation::DESCRIBE, offset.topic_id);
  std::map<Uuid, bool> is_visible;
  std::erase_if(offsets, [&](const SharePartitionOffset& offset) {
    const auto [entry, is_new] = is_visible.try_emplace(offset.topic_id);
    const TopicImage* const topic = is_new ? ctx.find_topic(offset.topic_id) : nullptr;
    if (topic != nullptr) entry->second = ctx.may_see_topic(auth::Operation::DESCRIBE, topic->name);
    return !entry->second;
  });
  co_await service.read_offsets(group.group_id, offsets);
  for (const SharePartitionOffset& offset : offsets) {
    if (group.topics.empty() || group.topics.back().topic_id != offset.topic_id) {
      group.topics.emplace_back().topic_id = offset.topic_id;
      group.topics.back().topic_name = ctx.find_topic(offset.topic_id)->name.name;
    }
    add_partition(group.topics.back(), offset);
  }
}

// Adds topics without offsets, each partition with `error`.
Task<void> add_without_offsets(RequestContext& ctx, const std::vector<const RequestedTopic*>& topics, ErrorCode error,
                               Group& group) {
  for (const RequestedTopic* const requested : topics) {
    group.topics.emplace_back().topic_name = requested->topic_name;
    for (const std::int32_t index : requested->partitions) {
      if (ctx.budget.is_spent(1)) co_await ctx.budget.next();
      add_partition(group.topics.back(), {kZeroUuid, index, error});
    }
  }
}

Task<void> describe_named(RequestContext& ctx, const std::vector<RequestedTopic>& topics, Group& group) {
  std::vector<const RequestedTopic*> known, unknown, unauthorized;
  std::vector<SharePartitionOffset> offsets;
  std::map<std::pair<Uuid, std::int32_t>, std::size_t> positions;  // In `offsets`.  Each partition is read once.
  for (const RequestedTopic& requested : topics) {
    if (ctx.budget.is_spent(1)) co_await ctx.budget.next();
    const StoredTopicView name(requested.topic_name);
    const bool is_authorized = ctx.may_access_topic(name);
    const TopicImage* const topic = is_authorized ? ctx.image().topics.find(name) : nullptr;
    if (topic == nullptr) {
      (is_authorized ? unknown : unauthorized).push_back(&requested);
      continue;
    }
    known.push_back(&requested);
    for (const std::int32_t index : requested.partitions) {
      if (ctx.budget.is_spent(1)) co_await ctx.budget.next();
      const bool exists = topic->partition(PartitionId{index}) != nullptr;
      if (exists && positions.try_emplace({topic->id, index}, offsets.size()).second)
        offsets.push_back({topic->id, index});
    }
  }
  co_await ctx.services().get<BrokerServices>().shares.groups->read_offsets(group.group_id, offsets);
  for (const RequestedTopic* const requested : known) {
    Topic& topic = group.topics.emplace_back();
    topic.topic_name = requested->topic_name;
    topic.topic_id = ctx.image().topics.find(StoredTopicView(requested->topic_name))->id;
    for (const std::int32_t index : requested->partitions) {
      if (ctx.budget.is_spent(1)) co_await ctx.budget.next();
      const auto found = positions.find({topic.topic_id, index});
      add_partition(topic, found != positions.end() ? offsets[found->second] : SharePartitionOffset{kZeroUuid, index});
    }
  }
  co_await add_without_offsets(ctx, unknown, ErrorCode::NONE, group);
  co_await add_without_offsets(ctx, unauthorized, ErrorCode::TOPIC_AUTHORIZATION_FAILED, group);
}

}  // namespace

// DescribeShareGroupOffsets (API key 90): returns the start offsets of share groups (KIP-932).  Versions 0-1; the lag
// since 1 (KIP-1226).
Task<Response> handle(RequestContext& ctx, const Request& request) {
  Response response;
  constexpr std::size_t kGroupMicroseconds = 4;
  ResponseList list(ctx, response, response.groups);
  for (const auto& requested : request.groups) {
    if (ctx.budget.is_spent(kGroupMicroseconds)) co_await ctx.budget.next();
    const bool has_room = list.admit(requested.group_id);
    Group& group = response.groups.emplace_back();
    group.group_id = requested.group_id;
    if (!has_share_groups(ctx.image())) {
      group.error_code = ErrorCode::UNSUPPORTED_VERSION;
    } else if (!ctx.may_access_group(StoredGroupView(requested.group_id))) {
      group.error_code = ErrorCode::GROUP_AUTHORIZATION_FAILED;
    } else if (!has_room) {
      group.error_code = ErrorCode::INVALID_REQUEST;
      group.error_message = kResponseIsFull;
    } else if (requested.topics) {
      co_await describe_named(ctx, *requested.topics, group);
    } else {
      co_await describe_all(ctx, group);
    }
  }
  co_return response;
}

Api api() { return make_api<handle>(Listeners::broker); }

}  // namespace muir::server::describe_share_group_offsets_handler
