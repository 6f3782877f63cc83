#include "server/errors/api_error.h"
#include "server/errors/to_wire.h"
#include "server/handlers/steps/forward.h"
#include "server/request/serve.h"
#include "wire/schema/list_partition_reassignments_request.h"
#include "wire/schema/list_partition_reassignments_response.h"

namespace muir::server::list_partition_reassignments_handler {
namespace {

using wire::ErrorCode;
using Request = wire::ListPartitionReassignmentsRequest;
using Response = wire::ListPartitionReassignmentsResponse;

// Returns the error together with the requested partitions, as Kafka does.
Response refuse(RequestContext& ctx, const Request& request, const ApiError& why) {
  Response response;
  response.error_code = why.code;
  response.error_message.reset();
  if (why.message) response.error_message = ctx.keep(*why.message);
  if (!request.topics) return response;
  for (const auto& request_topic : *request.topics) {
    auto& topic = response.topics.emplace_back();
    topic.name = request_topic.name;
    for (const auto index : request_topic.partition_indexes) topic.partitions.emplace_back().partition_index = index;
  }
  return response;
}

}  // namespace

// ListPartitionReassignments (API key 46): returns the partitions that are moving to other replicas (KIP-455).
// Version 0.  Forwarded to the controller.
Task<Response> handle(RequestContext& ctx, const Request& request) {
  if (!ctx.may_access_cluster()) {
    co_return refuse(ctx, request, {ErrorCode::CLUSTER_AUTHORIZATION_FAILED, "Request needs DESCRIBE permission."});
  }
  auto response = co_await forward(ctx, request);
  if (!response) co_return refuse(ctx, request, ApiError::with_default_message(to_wire(response.error())));
  co_return std::move(*response);
}

Api api() { return make_api<handle>(Listeners::all); }

}  // namespace muir::server::list_partition_reassignments_handler
