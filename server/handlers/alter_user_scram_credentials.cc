#include <set>
#include <string_view>

#include "server/errors/api_error.h"
#include "server/errors/to_wire.h"
#include "server/handlers/steps/forward.h"
#include "server/request/serve.h"
#include "wire/schema/alter_user_scram_credentials_request.h"
#include "wire/schema/alter_user_scram_credentials_response.h"

namespace muir::server::alter_user_scram_credentials_handler {
namespace {

using wire::ErrorCode;
using Request = wire::AlterUserScramCredentialsRequest;
using Response = wire::AlterUserScramCredentialsResponse;

Response refuse(RequestContext& ctx, const Request& request, const ApiError& error) {
  std::set<std::string_view> users;
  for (const auto& deletion : request.deletions) users.insert(deletion.name);
  for (const auto& upsertion : request.upsertions) users.insert(upsertion.name);
  Response response;
  for (const std::string_view user : users) {
    auto& result = response.results.emplace_back();
    result.user = user;
    result.error_code = error.code;
    result.error_message.reset();
    if (error.message) result.error_message = ctx.keep(*error.message);
  }
  return response;
}

}  // namespace

// AlterUserScramCredentials (API key 51): sets and deletes SCRAM credentials of users (KIP-554).  Version 0.  Forwarded
// to the controller.  The request contains salted passwords, which are never logged.
Task<Response> handle(RequestContext& ctx, const Request& request) {
  if (!ctx.may_access_cluster())
    co_return refuse(ctx, request, ApiError::with_default_message(ErrorCode::CLUSTER_AUTHORIZATION_FAILED));
  auto response = co_await forward(ctx, request);
  if (!response) co_return refuse(ctx, request, ApiError(to_wire(response.error())));
  co_return std::move(*response);
}

Api api() { return make_api<handle>(Listeners::all); }

}  // namespace muir::server::alter_user_scram_credentials_handler
