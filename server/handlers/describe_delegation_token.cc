#include <algorithm>
#include <optional>
#include <string>
#include <tuple>
#include <vector>

#include "server/metadata/publishing/metadata_cache.h"
#include "server/request/login/token_requests.h"
#include "server/request/serve.h"
#include "server/request/services.h"
#include "server/request/token_credentials.h"
#include "server/request/verdicts.h"
#include "wire/schema/describe_delegation_token_request.h"
#include "wire/schema/describe_delegation_token_response.h"

namespace muir::server::describe_delegation_token_handler {
namespace {

using wire::ErrorCode;
using Request = wire::DescribeDelegationTokenRequest;
using Response = wire::DescribeDelegationTokenResponse;

bool belongs_to(const DelegationToken& token, const std::string& principal) {
  return token.owner == principal || token.requester == principal ||
         std::ranges::find(token.renewers, principal) != token.renewers.end();
}

// Returns the owners whose tokens are requested, or nullopt for all owners.
std::optional<std::vector<std::string>> requested_owners(const Request& request) {
  if (!request.owners) return std::nullopt;
  std::vector<std::string> owners;
  for (const auto& owner : *request.owners)
    owners.push_back(std::string(owner.principal_type).append(":").append(owner.principal_name));
  return owners;
}

// Returns whether the client may see the token: it owns, requested or may renew it, or an ACL for the token or for its
// owner allows it.
bool may_see_token(RequestContext& ctx, const std::string& id, const DelegationToken& token) {
  return belongs_to(token, ctx.session().principal.to_string()) ||
         ctx.may_see(auth::Operation::DESCRIBE, {auth::ResourceType::DELEGATION_TOKEN, id}) ||
         ctx.may_see(auth::Operation::DESCRIBE_TOKENS, {auth::ResourceType::USER, token.owner});
}

Response::DescribedDelegationToken describe(RequestContext& ctx, const std::string& id, const DelegationToken& token) {
  Response::DescribedDelegationToken described;
  std::tie(described.principal_type, described.principal_name) = split_principal(token.owner);
  if (ctx.api_version >= kSaysRequester)
    std::tie(described.token_requester_principal_type, described.token_requester_principal_name) =
        split_principal(token.requester);
  described.issue_timestamp = token.issue_timestamp;
  described.expiry_timestamp = token.expiration_timestamp;
  described.max_timestamp = token.max_timestamp;
  described.token_id = id;
  const OwnedBytes hmac = ctx.services().token_credentials.hmac_of(id);
  described.hmac = as_bytes(ctx.keep(std::string(as_text(hmac))));
  for (const std::string& renewer : token.renewers) {
    auto& listed = described.renewers.emplace_back();
    std::tie(listed.principal_type, listed.principal_name) = split_principal(renewer);
  }
  return described;
}

}  // namespace

// DescribeDelegationToken (API key 41): returns the tokens that the client may see, with their HMACs (KIP-48).
// Versions 1-3.  Null owners select the tokens of all owners, an empty list selects none.  Kafka's controller
// advertises this API but always returns an error.
Task<Response> handle(RequestContext& ctx, const Request& request) {
  Response response;
  if (ctx.session().is_controller_listener) {
    response.error_code = ErrorCode::UNKNOWN_SERVER_ERROR;
    co_return response;
  }
  if (!may_ask_for_tokens(ctx.session())) {
    response.error_code = ErrorCode::DELEGATION_TOKEN_REQUEST_NOT_ALLOWED;
    co_return response;
  }
  if (!ctx.services().token_credentials.are_enabled()) {
    response.error_code = ErrorCode::DELEGATION_TOKEN_AUTH_DISABLED;
    co_return response;
  }
  const auto owners = requested_owners(request);
  const auto is_requested = [&owners](const DelegationToken& token) {
    return !owners ||
           std::ranges::any_of(*owners, [&token](const std::string& owner) { return belongs_to(token, owner); });
  };
  constexpr std::size_t kTokenMicroseconds = 4;  // Includes computing its HMAC.
  for (const auto& [id, token] : ctx.image().delegation_tokens.all()) {
    if (ctx.budget.is_spent(kTokenMicroseconds)) co_await ctx.budget.next();
    if (!is_requested(*token)) continue;
    co_await load_verdict(ctx, auth::Operation::DESCRIBE, auth::ResourceType::DELEGATION_TOKEN, id);
    co_await load_verdict(ctx, auth::Operation::DESCRIBE_TOKENS, auth::ResourceType::USER, token->owner);
    if (may_see_token(ctx, id, *token)) response.tokens.push_back(describe(ctx, id, *token));
  }
  co_return response;
}

Api api() { return make_api<handle>(Listeners::all); }

}  // namespace muir::server::describe_delegation_token_handler
