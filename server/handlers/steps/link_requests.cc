#include "server/handlers/steps/link_requests.h"

#include <memory>
#include <utility>

#include <fmt/format.h>

#include "server/broker/links/links.h"
#include "server/broker/registry/client_calls.h"
#include "server/broker/services/broker_services.h"
#include "server/errors/to_wire.h"
#include "server/handlers/steps/deletion_requests.h"
#include "server/kraft/channel/node_services.h"
#include "server/metadata/publishing/metadata_lease.h"
#include "server/request/large_request.h"
#include "server/request/services.h"
#include "server/request/verdicts.h"
#include "server/runtime/log.h"

namespace muir::server {
namespace {

using LinkRequest = wire::IncrementalAlterConfigsRequest;
using LinkResponse = wire::IncrementalAlterConfigsResponse;

LinkResponse link_response(RequestContext& ctx, const LinkRequest& request, const LinkReply& reply) {
  const auto texts = std::make_shared<KeptTexts>();
  ctx.keep_alive(texts);
  return make_link_response(request.resources.front().resource_name, reply, *texts);
}

LinkResponse link_refusal(RequestContext& ctx, const LinkRequest& request, wire::ErrorCode code, std::string message) {
  LinkResponse response = link_response(ctx, request, LinkError{std::move(message)});
  response.responses.front().error_code = code;
  return response;
}

// The controller accepts a change only as a request of its own process, which has no principal.
Task<LinkResponse> serve_link_as_controller(RequestContext& ctx, const LinkRequest& request) {
  if (find_link_call(*link_verb_of(request)).kind != PrivateCall::Kind::change)
    co_return link_refusal(ctx, request, wire::ErrorCode::INVALID_CONFIG, std::string(kUnknownToController));
  LinkResponse response;
  const ControllerRequest own;
  auto reply =
      co_await ctx.services().get<NodeServices>().controller.decide(ControllerMessages(request, response), own);
  if (!reply) co_return link_refusal(ctx, request, to_wire(reply.error()), reply.error().message());
  ctx.keep_alive(std::move(reply->memory));
  co_return response;
}

Task<LinkResponse> serve_link_as_broker(RequestContext& ctx, const LinkRequest& request) {
  LinkResult<LinkCall> wanted;
  const auto parse = [&] { wanted = read_link_request(request); };
  co_await run_in_background_if_large(ctx, parse);
  if (!wanted) co_return link_response(ctx, request, wanted.error());
  if (find_link_call(wanted->verb).kind == PrivateCall::Kind::undo) {
    const LinkReply reply = co_await serve_deletion_call(ctx, std::move(*wanted));
    co_return link_response(ctx, request, reply);
  }
  if (find_link_call(wanted->verb).kind == PrivateCall::Kind::registry) {
    const LinkReply reply = co_await serve_carried_registry_call(ctx, std::move(*wanted));
    co_return link_response(ctx, request, reply);
  }
  if (find_link_call(wanted->verb).is_logged) {
    log_info("Received a command for a link", field("link", wanted->link), field("command", wanted->verb),
             field("user", ctx.session().principal.name), field("host", ctx.session().client_host));
  }
  if (boost::json::object* const poll = wanted->verb == "poll" ? wanted->body.if_object() : nullptr) {
    if ((*poll)["user"].is_null()) (*poll)["user"] = ctx.session().principal.name;
    if ((*poll)["host"].is_null()) (*poll)["host"] = ctx.session().client_host;
  }
  Links& links = *ctx.services().get<BrokerServices>().links;
  const auto serve = [&] { return links.serve(std::move(*wanted)); };
  const LinkReply reply = co_await call(*ctx.services().shards.front(), serve);
  co_return link_response(ctx, request, reply);
}

}  // namespace

bool is_about_a_link(RequestContext& ctx, const LinkRequest& request) {
  const Session& session = ctx.session();
  const auto verb = link_verb_of(request);
  if (!verb || session.is_forwarded) return false;
  if (session.tenant == nullptr) return session.tenancy == nullptr;
  return find_link_call(*verb).serves_tenants;
}

Task<LinkResponse> serve_link_request(RequestContext& ctx, const LinkRequest& request) {
  const auth::Operation operation = find_link_call(*link_verb_of(request)).operation;
  const bool needs_cluster = operation != auth::Operation::UNKNOWN;
  if (needs_cluster) co_await load_cluster_verdict(ctx, operation);
  if (needs_cluster && !ctx.may_cluster(operation)) {
    co_return link_refusal(ctx, request, wire::ErrorCode::CLUSTER_AUTHORIZATION_FAILED,
                           fmt::format("Request needs {} permission on the cluster.", auth::name(operation)));
  }
  if (ctx.session().is_controller_listener) co_return co_await serve_link_as_controller(ctx, request);
  co_return co_await serve_link_as_broker(ctx, request);
}

// A promotion waits for each leader to learn of it, unless that broker is fenced.  So only recent metadata is proof.
Task<bool> stays_read_only(RequestContext& ctx, Uuid topic_id, Instant began) {
  constexpr std::chrono::seconds kLeaseWaitMax{1};
  const Services& services = ctx.services();
  const auto is_read_only = [&services, topic_id] {
    const MetadataImage& image = *services.metadata.image();
    const auto copy = find_copy(image, topic_id);
    return copy && find_link(image, copy->link).phase < LinkPhase::holding;
  };
  if (!is_read_only()) co_return false;
  const Instant since = began - services.config.broker_session_timeout_ms / 2;
  const bool is_current = co_await services.get<BrokerServices>().lease->confirm(since, began + kLeaseWaitMax);
  co_return is_current&& is_read_only();
}

}  // namespace muir::server
