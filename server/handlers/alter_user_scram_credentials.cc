#include <algorithm>
#include <set>
#include <string_view>

#include "auth/sasl/scram_credential.h"
#include "server/errors/api_error.h"
#include "server/errors/to_wire.h"
#include "server/handlers/steps/forward.h"
#include "server/metadata/image/metadata_image.h"
#include "server/request/client_proof.h"
#include "server/request/serve.h"
#include "wire/schema/alter_user_scram_credentials_request.h"
#include "wire/schema/alter_user_scram_credentials_response.h"

namespace muir::server::alter_user_scram_credentials_handler {
namespace {

using wire::ErrorCode;
using Request = wire::AlterUserScramCredentialsRequest;
using Response = wire::AlterUserScramCredentialsResponse;

constexpr std::chrono::milliseconds kDecisionTimeMax{30'000}, kSendingTimeMax{500};

Response refuse(RequestContext& ctx, const Request& request, const ApiError& error) {
  std::set<std::string_view> users;
  for (const auto& deletion : request.deletions) users.insert(deletion.name);
  for (const auto& upsertion : request.upsertions) users.insert(upsertion.name);
  const ApiErrorView kept = ctx.keep_error(error);
  Response response;
  for (const std::string_view user : users)
    response.results.push_back({.user = user, .error_code = kept.code, .error_message = kept.message});
  return response;
}

// A client that changes its own credentials needs the response, and a second request for the other mechanism.  So its
// connection lasts with the credential that it sets, or with the one that it leaves.
void follow_own_change(RequestContext& ctx, const Request& request) {
  const Session& session = ctx.session();
  if (session.proof == nullptr || !session.proof->password || session.is_forwarded) return;
  if (session.tenant != nullptr && !has_users_of_tenant(session)) return;
  PasswordProof& proof = *session.proof->password;
  const ScramImage& scram = ctx.access_image().scram;
  const auto set = std::ranges::find(request.upsertions, proof.user, [](const auto& one) { return one.name; });
  if (const auto mechanism = set == request.upsertions.end() ? std::nullopt : auth::scram_mechanism(set->mechanism))
    proof.add(scram, password_id(auth::scram_credential(*mechanism, set->salted_password, {}, 0).stored_key));
  const auto deleted = std::ranges::find(request.deletions, proof.user, [](const auto& one) { return one.name; });
  if (deleted == request.deletions.end()) return;
  for (const auth::ScramMechanism mechanism : auth::kScramMechanisms) {
    const auto number = static_cast<std::int8_t>(mechanism);
    const auto other = PasswordProof::current(scram, proof.user, number);
    if (number == deleted->mechanism || !other || !proof.holds_in(scram)) continue;
    proof.add(scram, other->id);
    proof.is_plain = false;
  }
}

// Keeps the connection of a client that deletes itself until it has the response.
void keep_for_response(RequestContext& ctx, const Request& request, std::chrono::milliseconds time) {
  ClientProof* const proof = ctx.session().proof.get();
  if (proof == nullptr || !proof->password) return;
  const auto is_own = [proof](const auto& one) { return one.name == proof->password->user; };
  if (std::ranges::any_of(request.deletions, is_own)) proof->kept_until = ctx.services().clock.now() + time;
}

// A delegation token outlives the password of its owner, and must not bring it back.
bool sets_own_password_by_token(RequestContext& ctx, const Request& request) {
  const Session& session = ctx.session();
  return session.proof != nullptr && !session.proof->token_id.empty() &&
         ends_with_credentials(session, closes_on_removal(ctx.services())) &&
         std::ranges::any_of(request.upsertions, [&](const auto& one) { return one.name == session.principal.name; });
}

}  // namespace

// AlterUserScramCredentials (API key 51): sets and deletes SCRAM credentials of users (KIP-554).  Version 0.  Forwarded
// to the controller.  The request contains salted passwords, which are never logged.
Task<Response> handle(RequestContext& ctx, const Request& request) {
  if (!ctx.may_access_cluster())
    co_return refuse(ctx, request, {ErrorCode::CLUSTER_AUTHORIZATION_FAILED, "Request needs ALTER permission."});
  if (sets_own_password_by_token(ctx, request))
    co_return refuse(
        ctx, request,
        {ErrorCode::CLUSTER_AUTHORIZATION_FAILED, "A delegation token cannot set the password of its owner."});
  follow_own_change(ctx, request);
  keep_for_response(ctx, request, kDecisionTimeMax);
  auto response = co_await forward(ctx, request);
  keep_for_response(ctx, request, kSendingTimeMax);
  if (!response) co_return refuse(ctx, request, ApiError(to_wire(response.error())));
  co_return std::move(*response);
}

Api api() { return make_api<handle>(Listeners::all); }

}  // namespace muir::server::alter_user_scram_credentials_handler
