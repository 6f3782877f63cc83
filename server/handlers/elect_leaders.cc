#include "server/errors/to_wire.h"
#include "server/handlers/steps/forward.h"
#include "server/request/serve.h"
#include "wire/schema/elect_leaders_request.h"
#include "wire/schema/elect_leaders_response.h"

namespace muir::server::elect_leaders_handler {
namespace {

using wire::ErrorCode;
using Request = wire::ElectLeadersRequest;
using Response = wire::ElectLeadersResponse;

// Returns the error for the whole request and for each of its partitions.
Response refuse(const Request& request, ErrorCode error, std::string_view message = "") {
  Response response;
  response.error_code = error;
  if (!request.topic_partitions) return response;
  for (const auto& request_topic : *request.topic_partitions) {
    auto& topic = response.replica_election_results.emplace_back();
    topic.topic = request_topic.topic;
    for (const std::int32_t index : request_topic.partitions)
      topic.partition_result.push_back({.partition_id = index, .error_code = error, .error_message = message});
  }
  return response;
}

}  // namespace

// ElectLeaders (API key 43): starts preferred or unclean leader elections (KIP-460).  Versions 0-2.  Forwarded to the
// controller.
Task<Response> handle(RequestContext& ctx, const Request& request) {
  if (!ctx.may_access_cluster())
    co_return refuse(request, ErrorCode::CLUSTER_AUTHORIZATION_FAILED, "Request needs ALTER permission.");
  auto response = co_await forward(ctx, request);
  if (!response) co_return refuse(request, to_wire(response.error()));
  if (ctx.api_version == 0) response->error_code = ErrorCode::NONE;  // Version 0 has no field for it.
  co_return std::move(*response);
}

Api api() { return make_api<handle>(Listeners::all); }

}  // namespace muir::server::elect_leaders_handler
