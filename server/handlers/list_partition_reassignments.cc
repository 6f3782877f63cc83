#include "server/errors/api_error.h"
#include "server/errors/to_wire.h"
#include "server/handlers/steps/forward.h"
#include "server/handlers/steps/visible_topics.h"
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
  ctx.keep_error(why).set_in(response);
  if (!request.topics) return response;
  for (const auto& request_topic : *request.topics) {
    auto& topic = response.topics.emplace_back();
    topic.name = request_topic.name;
    for (const auto index : request_topic.partition_indexes) topic.partitions.emplace_back().partition_index = index;
  }
  return response;
}

// Without a list the controller would look at the partitions of all tenants.
Request with_topics_of_tenant(RequestContext& ctx, Request request) {
  if (request.topics || ctx.session().tenant == nullptr) return request;
  request.topics.emplace();
  for (const TopicImage* const topic : visible_topics(ctx)) {
    auto& listed = request.topics->emplace_back();
    listed.name = topic->name.name;
    for (const auto& [index, partition] : topic->partitions) listed.partition_indexes.push_back(index.value);
  }
  return request;
}

}  // namespace

// ListPartitionReassignments (API key 46): returns the partitions that are moving to other replicas (KIP-455).
// Version 0.  Forwarded to the controller.
Task<Response> handle(RequestContext& ctx, const Request& request) {
  if (!ctx.may_access_cluster()) {
    co_return refuse(ctx, request, {ErrorCode::CLUSTER_AUTHORIZATION_FAILED, "Request needs DESCRIBE permission."});
  }
  const Request forwarded = with_topics_of_tenant(ctx, request);
  auto response = co_await forward(ctx, forwarded);
  if (!response) co_return refuse(ctx, request, ApiError::with_default_message(to_wire(response.error())));
  co_return std::move(*response);
}

Api api() { return make_api<handle>(Listeners::all); }

}  // namespace muir::server::list_partition_reassignments_handler
