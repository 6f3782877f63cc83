#pragma once

#include <memory>
#include <variant>

#include "server/errors/to_wire.h"
#include "server/handlers/steps/forward.h"
#include "server/kraft/channel/node_services.h"
#include "server/kraft/quorum/metadata_quorum.h"
#include "server/kraft/quorum/network/quorum_messages.h"

// What the handlers of requests between nodes have in common.
namespace muir::server {

// Serves a request of a broker that the controller decides about.  Only nodes of the cluster may send it.
template <class Request>
Task<ControllerResponse<Request>> decide_for_node(RequestContext& ctx, const Request& request) {
  ControllerResponse<Request> refusal;
  if (!ctx.may_access_cluster()) {
    refusal.error_code = wire::ErrorCode::CLUSTER_AUTHORIZATION_FAILED;
    co_return refusal;
  }
  auto response = co_await forward(ctx, request);
  if (response) co_return std::move(*response);
  refusal.error_code = to_wire(response.error());
  co_return refusal;
}

// Serves a client's request to the leader of the metadata quorum: passes it on if that is another node, or calls
// `here`, which returns a Task of the response.
template <class Response, class Request, class F>
Task<Response> ask_quorum_leader(RequestContext& ctx, const Request& request, F here) {
  ControllerChannel& controller = ctx.services().get<NodeServices>().controller;
  if (ctx.session().is_controller_listener || !controller.is_leader_elsewhere()) co_return co_await here();
  const RemoteController::Client client{ctx.session().principal, ctx.session().client_host, ctx.client_id};
  Response response;
  auto frame = co_await controller.pass_on(MessagePair(request, response), ctx.api_version, client);
  if (!frame) {
    response = Response{};  // It may have been read in part.
    response.error_code = to_wire(frame.error());
    co_return response;
  }
  ctx.keep_alive(std::make_shared<const ResponseFrame>(std::move(*frame)));
  co_return std::move(response);
}

// Returns why a request of another replica of the metadata log is refused before it is read.
template <class Request>
wire::ErrorCode refusal_of_replica(RequestContext& ctx, const Request& request) {
  const bool may = Request::kApiKey == wire::ApiKey::FETCH ? ctx.may_act_as_node() : ctx.may_access_cluster();
  if (!may) return wire::ErrorCode::CLUSTER_AUTHORIZATION_FAILED;
  const bool is_ours = !request.cluster_id || *request.cluster_id == ctx.services().cluster_id;
  return is_ours ? wire::ErrorCode::NONE : wire::ErrorCode::INCONSISTENT_CLUSTER_ID;
}

// Serves a request of another replica of the metadata log.  `Answer` is the type of storage/raft's response.
template <class Answer, class Response, class Request>
Task<Response> serve_replica(RequestContext& ctx, const Request& request) {
  Response refusal;
  refusal.error_code = refusal_of_replica(ctx, request);
  if (refusal.error_code != wire::ErrorCode::NONE) co_return refusal;
  const auto read = read_request(request);
  if (!read) {
    refusal.error_code = wire::ErrorCode::INVALID_REQUEST;
    co_return refusal;
  }
  MetadataQuorum& quorum = ctx.services().get<NodeServices>().quorum;
  const auto receive = [&quorum, &read] { return quorum.replicas().receive(*read); };
  const auto answer = std::make_shared<const storage::QuorumResponse>(
      co_await call(ctx.services().get<NodeServices>().controller_shard, receive));
  ctx.keep_alive(answer);
  co_return to_message(std::get<Answer>(*answer), ctx.session().listener_name);
}

}  // namespace muir::server
