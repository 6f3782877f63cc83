#include "server/errors/api_error.h"
#include "server/errors/to_wire.h"
#include "server/handlers/steps/forward.h"
#include "server/request/serve.h"
#include "wire/schema/alter_partition_reassignments_request.h"
#include "wire/schema/alter_partition_reassignments_response.h"

namespace muir::server::alter_partition_reassignments_handler {
namespace {

using wire::ErrorCode;
using Request = wire::AlterPartitionReassignmentsRequest;
using Response = wire::AlterPartitionReassignmentsResponse;

// Returns the error for the whole request and for each of its partitions.
Response refuse(RequestContext& ctx, const Request& request, const ApiError& why) {
  const ApiErrorView error = ctx.keep_error(why);
  Response response;
  error.set_in(response);
  for (const auto& request_topic : request.topics) {
    auto& topic = response.responses.emplace_back();
    topic.name = request_topic.name;
    for (const auto& partition : request_topic.partitions) {
      topic.partitions.push_back(
          {.partition_index = partition.partition_index, .error_code = error.code, .error_message = error.message});
    }
  }
  return response;
}

}  // namespace

// AlterPartitionReassignments (API key 45): moves partitions to other replicas, or cancels such a move (KIP-455).
// Versions 0-1.  Forwarded to the controller.
Task<Response> handle(RequestContext& ctx, const Request& request) {
  if (!ctx.may_access_cluster()) {
    co_return refuse(ctx, request, {ErrorCode::CLUSTER_AUTHORIZATION_FAILED, "Request needs ALTER permission."});
  }
  auto response = co_await forward(ctx, request);
  if (!response) co_return refuse(ctx, request, ApiError::with_default_message(to_wire(response.error())));
  co_return std::move(*response);
}

Api api() { return make_api<handle>(Listeners::all); }

}  // namespace muir::server::alter_partition_reassignments_handler
