#include "server/errors/to_wire.h"
#include "server/handlers/steps/forward.h"
#include "server/handlers/steps/old_setting_changes.h"
#include "server/request/response_memory.h"
#include "server/request/serve.h"
#include "wire/schema/create_topics_request.h"
#include "wire/schema/create_topics_response.h"

namespace muir::server::create_topics_handler {
namespace {

// Clients understand THROTTLING_QUOTA_EXCEEDED from this version on (KIP-599).
constexpr std::int16_t kStrictQuotaSince = 6;

// Larger responses are encoded in the background, because they contain all settings of each topic.
constexpr std::size_t kTopicsEncodedHereMax = 100;

// The memory of the settings of one topic in the response.
constexpr std::size_t kTopicBytes = 6 << 10;

wire::CreateTopicsResponse refuse(const wire::CreateTopicsRequest& request, wire::ErrorCode error) {
  wire::CreateTopicsResponse refusal;
  for (const auto& request_topic : request.topics) {
    auto& topic = refusal.topics.emplace_back();
    topic.name = request_topic.name;
    topic.error_code = error;
  }
  return refusal;
}

}  // namespace

// CreateTopics (API key 19): creates topics with their settings.  Versions 2-7.  Forwarded to the controller.
Task<wire::CreateTopicsResponse> handle(RequestContext& ctx, const wire::CreateTopicsRequest& request) {
  const auto current = with_current_settings(ctx, request, &wire::CreateTopicsRequest::topics,
                                             &wire::CreateTopicsRequest::CreatableTopic::name);
  if (current) co_return co_await handle(ctx, *current);
  ResponseMemory& memory = ResponseMemory::make(ctx);
  memory.add(request.topics.size() * kTopicBytes);
  if (!memory.has_room()) co_return refuse(request, wire::ErrorCode::INVALID_REQUEST);
  RequestMutations mutations(ctx, kStrictQuotaSince);
  auto response = co_await forward(ctx, request, nullptr, &mutations);
  ctx.has_large_response = request.topics.size() > kTopicsEncodedHereMax;
  if (response) co_return std::move(*response);
  co_return refuse(request, to_wire(response.error()));
}

Api api() { return make_api<handle>(Listeners::all); }

}  // namespace muir::server::create_topics_handler
