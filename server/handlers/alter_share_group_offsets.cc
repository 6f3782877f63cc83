#include <map>
#include <utility>

#include "server/broker/services/broker_services.h"
#include "server/broker/share/share_group_service.h"
#include "server/broker/share/share_services.h"
#include "server/metadata/image/metadata_image.h"
#include "server/request/serve.h"
#include "server/request/services.h"
#include "wire/schema/alter_share_group_offsets_request.h"
#include "wire/schema/alter_share_group_offsets_response.h"

namespace muir::server::alter_share_group_offsets_handler {
namespace {

using wire::ErrorCode;
using Request = wire::AlterShareGroupOffsetsRequest;
using Response = wire::AlterShareGroupOffsetsResponse;
using Topic = Response::AlterShareGroupOffsetsResponseTopic;
using PartitionResult = Response::AlterShareGroupOffsetsResponsePartition;

Response refuse(RequestContext& ctx, ApiError error) {
  Response response;
  response.error_code = error.code;
  response.error_message = error.message ? ctx.keep(std::move(*error.message)) : share_error_message(error.code);
  return response;
}

void set_error(PartitionResult& partition, ErrorCode error) {
  partition.error_code = error;
  if (error != ErrorCode::NONE) partition.error_message = share_error_message(error);
}

// Adds the requested topics to the response, the refused ones first, and returns the offsets of existing partitions.
Task<ShareStartOffsets> admit(RequestContext& ctx, const Request& request, Response& response) {
  ShareStartOffsets offsets;
  std::vector<Topic> admitted;
  for (const auto& requested : request.topics) {
    if (ctx.budget.is_spent(1)) co_await ctx.budget.next();
    const StoredTopicView name(requested.topic_name);
    const bool is_authorized = ctx.may_access_topic(name);
    const TopicImage* const topic = is_authorized ? ctx.image().topics.find(name) : nullptr;
    if (topic == nullptr && requested.partitions.empty()) continue;
    Topic& result = (topic != nullptr ? admitted : response.responses).emplace_back();
    result.topic_name = requested.topic_name;
    if (topic != nullptr) result.topic_id = topic->id;
    for (const auto& partition : requested.partitions) {
      if (ctx.budget.is_spent(1)) co_await ctx.budget.next();
      result.partitions.emplace_back().partition_index = partition.partition_index;
      if (topic != nullptr && topic->partition(PartitionId{partition.partition_index}) != nullptr) {
        offsets[topic->id][partition.partition_index] = partition.start_offset;
      } else {
        set_error(result.partitions.back(),
                  is_authorized ? ErrorCode::UNKNOWN_TOPIC_OR_PARTITION : ErrorCode::TOPIC_AUTHORIZATION_FAILED);
      }
    }
  }
  for (Topic& topic : admitted) response.responses.push_back(std::move(topic));
  co_return offsets;
}

}  // namespace

// AlterShareGroupOffsets (API key 91): sets the start offsets of a share group without members, and discards the
// delivery state of their records (KIP-932).  Version 0.
Task<Response> handle(RequestContext& ctx, const Request& request) {
  if (!has_share_groups(ctx.image())) co_return refuse(ctx, ApiError(ErrorCode::UNSUPPORTED_VERSION));
  if (!ctx.may_access_group(StoredGroupView(request.group_id)))
    co_return refuse(ctx, ApiError(ErrorCode::GROUP_AUTHORIZATION_FAILED));
  if (request.group_id.empty()) co_return refuse(ctx, ApiError(ErrorCode::INVALID_GROUP_ID));
  Response response;
  const ShareStartOffsets offsets = co_await admit(ctx, request, response);
  ShareStateChange change =
      co_await ctx.services().get<BrokerServices>().shares.groups->alter_offsets(request.group_id, offsets);
  if (change.error.failed()) co_return refuse(ctx, std::move(change.error));
  std::map<std::pair<Uuid, std::int32_t>, ErrorCode> errors;
  for (const auto& command : change.commands)
    errors.emplace(std::pair(command.key.topic_id, command.key.partition), command.result.error);
  for (Topic& topic : response.responses) {
    for (PartitionResult& partition : topic.partitions) {
      if (ctx.budget.is_spent(1)) co_await ctx.budget.next();
      if (partition.error_code != ErrorCode::NONE) continue;
      const auto found = errors.find({topic.topic_id, partition.partition_index});
      set_error(partition, found != errors.end() ? found->second : ErrorCode::UNKNOWN_TOPIC_OR_PARTITION);
    }
  }
  co_return response;
}

Api api() { return make_api<handle>(Listeners::broker); }

}  // namespace muir::server::alter_share_group_offsets_handler
