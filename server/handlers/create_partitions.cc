#include "server/errors/to_wire.h"
#include "server/handlers/steps/forward.h"
#include "server/request/serve.h"
#include "wire/schema/create_partitions_request.h"
#include "wire/schema/create_partitions_response.h"

namespace muir::server::create_partitions_handler {
namespace {

// Clients understand THROTTLING_QUOTA_EXCEEDED from this version on (KIP-599).
constexpr std::int16_t kStrictQuotaSince = 3;

}  // namespace

// CreatePartitions (API key 37): adds partitions to topics (KIP-195).  Versions 0-3.  Forwarded to the controller.
Task<wire::CreatePartitionsResponse> handle(RequestContext& ctx, const wire::CreatePartitionsRequest& request) {
  RequestMutations mutations(ctx, kStrictQuotaSince);
  auto response = co_await forward(ctx, request, nullptr, &mutations);
  if (response) co_return std::move(*response);
  wire::CreatePartitionsResponse refusal;
  for (const auto& request_topic : request.topics) {
    auto& topic = refusal.results.emplace_back();
    topic.name = request_topic.name;
    topic.error_code = to_wire(response.error());
  }
  co_return refusal;
}

Api api() { return make_api<handle>(Listeners::all); }

}  // namespace muir::server::create_partitions_handler
