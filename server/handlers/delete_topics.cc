#include "server/errors/to_wire.h"
#include "server/handlers/steps/forward.h"
#include "server/request/serve.h"
#include "wire/schema/delete_topics_request.h"
#include "wire/schema/delete_topics_response.h"

namespace muir::server::delete_topics_handler {
namespace {

// Clients understand THROTTLING_QUOTA_EXCEEDED from this version on (KIP-599).
constexpr std::int16_t kStrictQuotaSince = 5;

}  // namespace

// DeleteTopics (API key 20): deletes topics by name, or by id since version 6 (KIP-516).  Versions 1-6.  Forwarded to
// the controller.
Task<wire::DeleteTopicsResponse> handle(RequestContext& ctx, const wire::DeleteTopicsRequest& request) {
  RequestMutations mutations(ctx, kStrictQuotaSince);
  auto response = co_await forward(ctx, request, nullptr, &mutations);
  if (response) co_return std::move(*response);
  wire::DeleteTopicsResponse refusal;
  const auto refuse = [&](std::optional<std::string_view> name, const Uuid& id) {
    auto& topic = refusal.responses.emplace_back();
    topic.name = name;
    topic.topic_id = id;
    topic.error_code = to_wire(response.error());
  };
  for (const auto& topic : request.topics) refuse(topic.name, topic.topic_id);
  for (const std::string_view name : request.topic_names) refuse(name, kZeroUuid);
  co_return refusal;
}

Api api() { return make_api<handle>(Listeners::all); }

}  // namespace muir::server::delete_topics_handler
