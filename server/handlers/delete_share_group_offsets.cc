#include <map>
#include <set>

#include "server/broker/services/broker_services.h"
#include "server/broker/share/share_group_service.h"
#include "server/broker/share/share_services.h"
#include "server/metadata/image/metadata_image.h"
#include "server/request/serve.h"
#include "server/request/services.h"
#include "wire/schema/delete_share_group_offsets_request.h"
#include "wire/schema/delete_share_group_offsets_response.h"

namespace muir::server::delete_share_group_offsets_handler {
namespace {

using wire::ErrorCode;
using Response = wire::DeleteShareGroupOffsetsResponse;

Response refuse(RequestContext& ctx, ApiError error) {
  Response response;
  response.error_code = error.code;
  response.error_message = error.message ? ctx.keep(std::move(*error.message)) : share_error_message(error.code);
  return response;
}

void add_result(Response& response, std::string_view name, const Uuid& id, ErrorCode error) {
  auto& topic = response.responses.emplace_back();
  topic.topic_name = name;
  topic.topic_id = id;
  topic.error_code = error;
  if (error != ErrorCode::NONE) topic.error_message = share_error_message(error);
}

std::map<Uuid, ErrorCode> errors_by_topic(const std::vector<ShareStateCommand>& commands) {
  std::map<Uuid, ErrorCode> errors;
  for (const ShareStateCommand& command : commands) {
    ErrorCode& error = errors.try_emplace(command.key.topic_id, ErrorCode::NONE).first->second;
    if (error == ErrorCode::NONE) error = command.result.error;
  }
  return errors;
}

}  // namespace

// DeleteShareGroupOffsets (API key 92): deletes the state that a share group without members has for some topics
// (KIP-932).  Version 0.
Task<Response> handle(RequestContext& ctx, const wire::DeleteShareGroupOffsetsRequest& request) {
  if (!has_share_groups(ctx.image())) co_return refuse(ctx, ApiError(ErrorCode::UNSUPPORTED_VERSION));
  if (!ctx.may_access_group(StoredGroupView(request.group_id)))
    co_return refuse(ctx, ApiError(ErrorCode::GROUP_AUTHORIZATION_FAILED));
  if (request.group_id.empty()) co_return refuse(ctx, ApiError(ErrorCode::INVALID_GROUP_ID));
  Response response;
  std::vector<StoredTopicView> authorized;
  std::set<Uuid> ids;
  for (const auto& requested : request.topics) {
    if (ctx.budget.is_spent(1)) co_await ctx.budget.next();
    const StoredTopicView name(requested.topic_name);
    if (!ctx.may_access_topic(name)) {
      add_result(response, name.name, kZeroUuid, ErrorCode::TOPIC_AUTHORIZATION_FAILED);
      continue;
    }
    authorized.push_back(name);
    if (const TopicImage* const topic = ctx.image().topics.find(name)) ids.insert(topic->id);
  }
  ShareStateChange change =
      co_await ctx.services().get<BrokerServices>().shares.groups->delete_offsets(request.group_id, ids);
  if (change.error.failed()) co_return refuse(ctx, std::move(change.error));
  if (!change.group_has_state) co_return response;
  const std::map<Uuid, ErrorCode> errors = errors_by_topic(change.commands);
  for (const auto& [id, error] : errors) add_result(response, ctx.image().topics.find(id)->name.name, id, error);
  for (const StoredTopicView name : authorized) {
    if (ctx.budget.is_spent(1)) co_await ctx.budget.next();
    const TopicImage* const topic = ctx.image().topics.find(name);
    if (topic != nullptr && errors.contains(topic->id)) continue;
    add_result(response, name.name, kZeroUuid, ErrorCode::UNKNOWN_TOPIC_OR_PARTITION);
    if (topic != nullptr) response.responses.back().error_message = "There is no offset information to delete.";
  }
  co_return response;
}

Api api() { return make_api<handle>(Listeners::broker); }

}  // namespace muir::server::delete_share_group_offsets_handler
