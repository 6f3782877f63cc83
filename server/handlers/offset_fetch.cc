#include <set>

#include "server/broker/services/broker_services.h"
#include "server/coordinator/host/group_coordinator.h"
#include "server/metadata/publishing/metadata_cache.h"
#include "server/request/response_list.h"
#include "server/request/serve.h"
#include "server/request/services.h"
#include "server/request/verdicts.h"
#include "wire/schema/offset_fetch_request.h"
#include "wire/schema/offset_fetch_response.h"

namespace muir::server::offset_fetch_handler {
namespace {

using wire::ErrorCode;
using Request = wire::OffsetFetchRequest;
using Response = wire::OffsetFetchResponse;
using RequestGroup = Request::OffsetFetchRequestGroup;
using ResponseGroup = Response::OffsetFetchResponseGroup;
using RequestTopic = Request::OffsetFetchRequestTopics;
using ResponseTopic = Response::OffsetFetchResponseTopics;

constexpr std::int16_t kFirstWithGroupError = 2;
constexpr std::int16_t kFirstBatched = 8;  // KIP-709.
constexpr std::int16_t kFirstWithTopicIds = 10;

ResponseTopic refuse(const RequestTopic& requested, ErrorCode error) {
  ResponseTopic topic;
  topic.name = requested.name;
  topic.topic_id = requested.topic_id;
  for (const std::int32_t index : requested.partition_indexes) {
    auto& partition = topic.partitions.emplace_back();
    partition.partition_index = index;
    partition.committed_offset = -1;
    partition.error_code = error;
  }
  return topic;
}

// Version 1 has no error code for a group, so each of its partitions gets the error.
ResponseGroup refuse(const RequestContext& ctx, const RequestGroup& requested, ErrorCode error) {
  ResponseGroup result;
  result.group_id = requested.group_id;
  if (ctx.api_version >= kFirstWithGroupError) {
    result.error_code = error;
  } else if (requested.topics) {
    for (const RequestTopic& topic : *requested.topics) result.topics.push_back(refuse(topic, error));
  }
  return result;
}

// Returns the topics that the client may see.  Adds the others to `refused`.
Task<std::vector<OffsetFetchCommand::Topic>> screen(RequestContext& ctx, const std::vector<RequestTopic>& topics,
                                                    std::vector<ResponseTopic>& refused) {
  std::vector<OffsetFetchCommand::Topic> allowed;
  const bool by_id = ctx.api_version >= kFirstWithTopicIds;
  for (const RequestTopic& requested : topics) {
    if (ctx.budget.is_spent(1)) co_await ctx.budget.next();
    StoredTopicView name(requested.name);
    if (by_id) {
      const TopicImage* topic = ctx.find_topic(requested.topic_id);
      if (!topic) {
        refused.push_back(refuse(requested, ErrorCode::UNKNOWN_TOPIC_ID));
        continue;
      }
      name = topic->name.view();
    }
    if (!ctx.may_access_topic(name)) {
      refused.push_back(refuse(requested, ErrorCode::TOPIC_AUTHORIZATION_FAILED));
      continue;
    }
    allowed.push_back({std::string(name.name), requested.topic_id, requested.partition_indexes});
  }
  co_return allowed;
}

ResponseTopic to_response_topic(const FetchedOffsets::Topic& fetched) {
  ResponseTopic topic;
  topic.name = fetched.name;
  topic.topic_id = fetched.id;
  for (const auto& partition : fetched.partitions) {
    auto& response_partition = topic.partitions.emplace_back();
    response_partition.partition_index = partition.index;
    response_partition.error_code = partition.error;
    response_partition.committed_offset = partition.committed ? partition.committed->offset : -1;
    response_partition.committed_leader_epoch = partition.committed ? partition.committed->leader_epoch : -1;
    response_partition.metadata = partition.committed ? std::string_view(partition.committed->metadata) : "";
  }
  return topic;
}

// Adds all offsets that a group has committed, except those of topics that the client may not see, or that have no id
// although the version needs one.  Frees the others.
Task<void> add_visible(RequestContext& ctx, FetchedOffsets& fetched, ResponseMemory& memory, ResponseGroup& result) {
  for (auto& found : fetched.topics) {
    if (ctx.budget.is_spent(1)) co_await ctx.budget.next();
    const StoredTopicView name(found.name);
    const bool by_id = ctx.api_version >= kFirstWithTopicIds;
    const TopicImage* const known = by_id ? ctx.image().topics.find(name) : nullptr;
    co_await load_topic_verdict(ctx, auth::Operation::DESCRIBE, name.name);
    if (!ctx.may_access_topic(name) || (by_id && known == nullptr)) {
      found.partitions = std::vector<FetchedOffsets::Partition>();
      memory.add(sizeof found + found.name.size());
      continue;
    }
    ResponseTopic topic = to_response_topic(found);
    if (by_id) topic.topic_id = known->id;
    result.topics.push_back(std::move(topic));
  }
}

// Clients before 3.9 know only NOT_COORDINATOR, and retry after it.
ErrorCode known_to_consumers(ErrorCode error) {
  return error == ErrorCode::COORDINATOR_NOT_AVAILABLE ? ErrorCode::NOT_COORDINATOR : error;
}

// The coordinator copies the metadata of an offset each time that a request names its partition.  So the repetitions
// are counted before, with the largest metadata that there can be.
Task<bool> has_room_for_repetitions(RequestContext& ctx, const std::vector<OffsetFetchCommand::Topic>& topics,
                                    ResponseMemory& memory) {
  const auto metadata_bytes_max =
      static_cast<std::size_t>(std::max(ctx.services().config.offset_metadata_max_bytes, 0));
  std::set<std::pair<std::string_view, std::int32_t>> seen;
  for (const auto& topic : topics) {
    for (const std::int32_t index : topic.partitions) {
      if (ctx.budget.is_spent(1)) co_await ctx.budget.next();
      if (seen.emplace(topic.name, index).second) continue;
      if (!memory.has_room(true)) co_return false;
      constexpr std::size_t kCopies = 2;  // One is encoded.
      memory.add(kCopies * metadata_bytes_max, true);
    }
  }
  co_return true;
}

Task<ResponseGroup> fetch(RequestContext& ctx, const RequestGroup& requested, bool require_stable,
                          ResponseMemory& memory) {
  const StoredGroupView group(requested.group_id);
  if (!ctx.may_access_group(group)) {
    co_return refuse(ctx, requested, ErrorCode::GROUP_AUTHORIZATION_FAILED);
  }
  std::vector<ResponseTopic> refused;
  OffsetFetchCommand command{std::string(group.id), std::nullopt, require_stable};
  if (requested.member_id) command.member_id = *requested.member_id;
  command.member_epoch = requested.member_epoch;
  if (requested.topics) {
    command.topics = co_await screen(ctx, *requested.topics, refused);
    const bool has_room = co_await has_room_for_repetitions(ctx, *command.topics, memory);
    if (!has_room) co_return refuse(ctx, requested, ErrorCode::INVALID_REQUEST);
  }
  auto fetched = co_await ctx.services().get<BrokerServices>().groups.fetch_offsets(command);
  if (fetched.error != ErrorCode::NONE) co_return refuse(ctx, requested, known_to_consumers(fetched.error));
  if (fetched.value.error != ErrorCode::NONE) co_return refuse(ctx, requested, fetched.value.error);
  const auto offsets = std::make_shared<FetchedOffsets>(std::move(fetched.value));
  ctx.keep_alive(offsets);
  ResponseGroup result;
  result.group_id = requested.group_id;
  if (!requested.topics) {
    co_await add_visible(ctx, *offsets, memory, result);
    co_return result;
  }
  for (const auto& topic : offsets->topics) {
    if (ctx.budget.is_spent(1)) co_await ctx.budget.next();
    result.topics.push_back(to_response_topic(topic));
  }
  for (ResponseTopic& topic : refused) result.topics.push_back(std::move(topic));
  co_return result;
}

// Until version 7 a request has one group, whose fields are in the request itself.
RequestGroup only_group(const Request& request) {
  RequestGroup requested;
  requested.group_id = request.group_id;
  requested.topics.reset();
  if (request.topics) {
    auto& topics = requested.topics.emplace();
    for (const auto& topic : *request.topics) {
      auto& added = topics.emplace_back();
      added.name = topic.name;
      added.partition_indexes = topic.partition_indexes;
    }
  }
  return requested;
}

Response to_single(const ResponseGroup& result) {
  Response response;
  response.error_code = result.error_code;
  for (const ResponseTopic& topic : result.topics) {
    auto& added = response.topics.emplace_back();
    added.name = topic.name;
    for (const auto& partition : topic.partitions) {
      auto& response_partition = added.partitions.emplace_back();
      response_partition.partition_index = partition.partition_index;
      response_partition.committed_offset = partition.committed_offset;
      response_partition.committed_leader_epoch = partition.committed_leader_epoch;
      response_partition.metadata = partition.metadata;
      response_partition.error_code = partition.error_code;
    }
  }
  return response;
}

}  // namespace

// OffsetFetch (API key 9): returns the committed offsets of groups.  Versions 1-10; many groups since 8, topic ids
// since 10.
Task<Response> handle(RequestContext& ctx, const Request& request) {
  if (ctx.api_version < kFirstBatched) {
    const RequestGroup requested = only_group(request);
    const ResponseGroup result = co_await fetch(ctx, requested, request.require_stable, ResponseMemory::make(ctx));
    co_return to_single(result);
  }
  Response response;
  ResponseList list(ctx, response, response.groups);
  for (const RequestGroup& requested : request.groups) {
    if (ctx.budget.is_spent(1)) co_await ctx.budget.next();
    if (!list.admit(requested.group_id)) {
      response.groups.push_back(refuse(ctx, requested, ErrorCode::INVALID_REQUEST));
      continue;
    }
    ResponseGroup result = co_await fetch(ctx, requested, request.require_stable, list.memory());
    response.groups.push_back(std::move(result));
  }
  co_return response;
}

Api api() { return make_api<handle>(Listeners::broker); }

}  // namespace muir::server::offset_fetch_handler
