#pragma once

#include <chrono>
#include <set>
#include <string>
#include <utility>

#include "server/errors/api_error.h"
#include "server/errors/to_wire.h"
#include "server/kraft/channel/controller_channel.h"
#include "server/metadata/publishing/metadata_cache.h"
#include "server/metadata/publishing/metadata_publisher.h"
#include "server/request/login/token_requests.h"
#include "server/request/request_context.h"
#include "server/request/request_mutations.h"
#include "server/request/services.h"

namespace muir::server {

// The permissions of the client that sent a request, for the controller.  Lives as long as the request.
class RequestPermissions final : public Permissions {
 public:
  // Called on the request's shard.  Later checks on the controller's thread use the ACLs of this moment.
  explicit RequestPermissions(RequestContext& ctx) : ctx_(ctx), image_(ctx.services().metadata.image()) {}
  bool hold_in(const MetadataImage& state) const override;
  bool may_create_topic(std::string_view topic) const override;
  bool may_describe_topic_to_delete(std::string_view topic) const override;
  bool may_describe_topic_configs(std::string_view topic) const override;
  bool may_delete_topic(std::string_view topic) const override;
  bool may_alter_topic(std::string_view topic) const override;
  bool may_alter_configs(ConfigResourceType type, std::string_view name) const override;

 private:
  bool may(auth::Operation operation, const auth::Resource& resource) const {
    return ctx_.may_in(*image_, operation, resource);
  }
  bool may_cluster_quietly(auth::Operation operation) const {
    return ctx_.may_in(*image_, operation, auth::kCluster, AuditPurpose::filter);
  }
  bool may_topic(auth::Operation operation, std::string_view topic) const {
    return may(operation, {auth::ResourceType::TOPIC, topic});
  }

  RequestContext& ctx_;
  const MetadataImagePtr image_;
};

// Forwards a request to the active controller, and returns when the decision is committed and, if the controller is in
// this process, known here.  Fails if there is no active controller.  `mutations`, if given, are charged for what is
// created and deleted.  `timeout` is that of the request, or 0.
Task<Result<void>> forward(RequestContext& ctx, ControllerMessages messages,
                           const std::set<std::string, std::less<>>* unknown_hosts, RequestMutations* mutations,
                           std::chrono::milliseconds timeout);

// The same, and returns the response.
template <class Request>
Task<Result<ControllerResponse<Request>>> forward(RequestContext& ctx, const Request& request,
                                                  const std::set<std::string, std::less<>>* unknown_hosts = nullptr,
                                                  RequestMutations* mutations = nullptr) {
  ControllerResponse<Request> response;
  std::chrono::milliseconds timeout{0};
  if constexpr (requires { request.timeout_ms; }) timeout = std::chrono::milliseconds{request.timeout_ms};
  const auto forwarded =
      co_await forward(ctx, ControllerMessages(request, response), unknown_hosts, mutations, timeout);
  if (!forwarded) co_return forwarded.error();
  co_return std::move(response);
}

// Forwards RenewDelegationToken or ExpireDelegationToken, whose normal response is the expiry time of the token.
template <class Request>
Task<ControllerResponse<Request>> forward_token_expiry(RequestContext& ctx, const Request& request) {
  ControllerResponse<Request> refusal{.error_code = wire::ErrorCode::DELEGATION_TOKEN_REQUEST_NOT_ALLOWED,
                                      .expiry_timestamp_ms = kNoTokenTime};
  if (!may_ask_for_tokens(ctx.session())) co_return refusal;
  auto response = co_await forward(ctx, request);
  if (response) co_return std::move(*response);
  refusal.error_code = to_wire(response.error());
  co_return refusal;
}

// Forwards a request if the client may alter the cluster.  For responses with one error code and message.
template <class Request>
Task<ControllerResponse<Request>> forward_cluster_change(RequestContext& ctx, const Request& request) {
  ControllerResponse<Request> refusal;
  if (!ctx.may_access_cluster()) {
    refusal.error_code = wire::ErrorCode::CLUSTER_AUTHORIZATION_FAILED;
    refusal.error_message = "Request needs ALTER permission.";
    co_return refusal;
  }
  auto response = co_await forward(ctx, request);
  if (response) co_return std::move(*response);
  ctx.keep_error(ApiError::with_default_message(to_wire(response.error()))).set_in(refusal);
  co_return refusal;
}

}  // namespace muir::server
