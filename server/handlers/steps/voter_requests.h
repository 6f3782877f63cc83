#pragma once

#include <string>
#include <utility>
#include <vector>

#include "server/config/files/config_text.h"
#include "server/handlers/steps/cluster_requests.h"
#include "server/kraft/channel/node_services.h"
#include "server/kraft/quorum/voter_changes.h"
#include "server/request/request_context.h"
#include "server/request/services.h"

// What the requests that change the voters of the metadata log have in common (KIP-853).
namespace muir::server {

template <class Request>
std::vector<storage::Endpoint> voter_endpoints(const Request& request) {
  std::vector<storage::Endpoint> endpoints;
  endpoints.reserve(request.listeners.size());
  for (const auto& listener : request.listeners)
    endpoints.push_back({to_upper(listener.name), std::string(listener.host), listener.port});
  return endpoints;
}

inline VoterRules voter_rules(const BrokerConfig& config) {
  const auto& names = config.controller_listener_names;
  return {names.empty() ? "" : names.front(), config.controller_quorum_request_timeout_ms};
}

// Serves a client's request as the leader of the quorum.  `change` is called with the quorum, on its shard, and returns
// a Task<VoterChange>.
template <class Response, class Request, class Change>
Task<Response> change_voters_as_leader(RequestContext& ctx, const Request& request, const Change& change) {
  Services& services = ctx.services();
  Response response;
  response.error_message.reset();
  if (request.cluster_id && *request.cluster_id != services.cluster_id) {
    response.error_code = wire::ErrorCode::INCONSISTENT_CLUSTER_ID;
    co_return response;
  }
  MetadataQuorum& quorum = services.get<NodeServices>().quorum;
  const auto on_its_shard = [&quorum, &change] { return change(quorum); };
  auto changed = co_await call(services.get<NodeServices>().controller_shard, on_its_shard);
  response.error_code = changed.error;
  if (!changed.message.empty()) response.error_message = ctx.keep(std::move(changed.message));
  co_return response;
}

// Authorizes the request, and passes it on if the leader is another node.
template <class Response, class Request, class Change>
Task<Response> change_voters(RequestContext& ctx, const Request& request, Change change) {
  if (!ctx.may_access_cluster())
    co_return Response{.error_code = wire::ErrorCode::CLUSTER_AUTHORIZATION_FAILED,
                       .error_message = "Cluster authorization failed."};
  const auto here = [&] { return change_voters_as_leader<Response>(ctx, request, change); };
  co_return co_await ask_quorum_leader<Response>(ctx, request, here);
}

}  // namespace muir::server
