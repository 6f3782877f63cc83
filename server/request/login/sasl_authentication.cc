#include "server/request/login/sasl_authentication.h"

#include <algorithm>
#include <functional>
#include <utility>

#include <fmt/format.h>

#include "auth/sasl/gssapi_exchange.h"
#include "auth/sasl/oauth_bearer_exchange.h"
#include "auth/sasl/plain_exchange.h"
#include "auth/sasl/scram_exchange.h"
#include "server/config/keys/old_settings.h"
#include "server/config/listeners/sasl_plain_verifier.h"
#include "server/metadata/publishing/metadata_cache.h"
#include "server/request/client_proof.h"
#include "server/request/client_software.h"
#include "server/request/encode_response.h"
#include "server/request/login/issuer_keys.h"
#include "server/request/login/sasl_session.h"
#include "server/request/login/scram_lookup.h"
#include "server/request/login/strimzi/strimzi_login.h"
#include "server/request/login/tenant_logins.h"
#include "server/request/services.h"
#include "server/request/tenancy.h"
#include "server/request/tenant_field.h"
#include "server/runtime/claimed_user_field.h"
#include "server/runtime/cpu_account.h"
#include "server/runtime/log.h"
#include "server/runtime/metrics/shard_metrics.h"
#include "server/runtime/pool.h"
#include "server/runtime/shard.h"
#include "server/tenancy/audit/audit_log.h"
#include "server/tenancy/tenant/shared_trust.h"
#include "server/tenancy/tenant/tenant_cache.h"
#include "server/tenancy/tenant/tenant_session.h"
#include "wire/base/check.h"
#include "wire/base/process_singleton.h"

namespace muir::server {
namespace {

constexpr std::string_view kVerifierUnavailable =
    "Authentication failed: credentials for user could not be verified. The directory is unavailable; try again later.";

// What a step has found besides the identity.
struct LoginProof {
  bool is_own_user = false;  // As admit_to_tenant() needs it.
  std::shared_ptr<const auth::AccessToken> access_token;
};

auth::OAuthBearerExchange::Verify verify_token(Services& services, Session& session) {
  using Claims = BasicResult<auth::JwtClaims, std::string>;
  return [&services, &session](std::string_view token) -> Claims {
    const auto* const oauth = issuer_of(session);
    if (oauth == nullptr) return std::string("this address has no token issuer");
    const auto keys = oauth->keys->keys();
    if (keys == nullptr) return std::string("the keys of the token issuer are not available");
    return auth::verify_jwt(token, *keys, oauth->rules, services.clock.wall_ms());
  };
}

// The message is the same for every cause, so that a client cannot find out which users exist.
std::string wrong_credentials(std::string_view what, std::string_view mechanism) {
  return fmt::format("Authentication failed during {} due to invalid credentials with SASL mechanism {}", what,
                     mechanism);
}

// Returns the message that a client gets for a wrong password or token.
std::string wrong_password(std::string_view what, std::string_view mechanism) {
  return mechanism == "PLAIN" ? "Authentication failed: Invalid username or password"
                              : wrong_credentials(what, mechanism);
}

// Tells the tenant of the address, or else the one that lists the claimed user.  The tenant gets the client's message
// and not the reason, which could reveal that the password is right for a user of another tenant.
void audit_failure(Services& services, const Session& session, const std::string& user, std::string_view message) {
  if (session.tenancy == nullptr) return;
  const auto by_name = services.tenants->current()->by_principal({"User", user});
  const Tenant* const tenant = session.tenant != nullptr ? session.tenant : by_name.get();
  if (tenant == nullptr || tenant->settings().state == TenantState::deleting) return;
  services.audit.attempted_login(*tenant, {user, session.client_host, session.sasl->mechanism(), message});
}

// Anybody reaches the listeners for tenants, and the log also has the lines of the audit.
bool may_log_failure(const Session& session) {
  if (session.tenancy == nullptr) return true;
  auto& counts = process_singleton<TenantLineCounts>();
  const std::uint32_t count = counts.add(session.tenant == nullptr ? "" : session.tenant->name(),
                                         TenantLineCounts::Kind::failed_login, Shard::current()->clock().now());
  if (count == AuditLog::kLinesPerSecondMax + 1)
    log_warn("Dropping log lines for the rest of this second: too many failed authentications", tenant_field(session));
  return count <= AuditLog::kLinesPerSecondMax;
}

void count_login(const Session& session, bool has_raw_tokens, Instant now) {
  ShardMetrics* const metrics = shard_metrics();
  if (metrics == nullptr) return;
  ChannelMetrics& listener = metrics->listener(session.listener_name);
  const auto began_again_at = session.sasl->began_again_at();
  ++listener.events[began_again_at ? ChannelEvent::renewed_logins : ChannelEvent::logins];
  if (began_again_at) listener.login_renewal.add(microseconds_of(now - *began_again_at));
  if (has_raw_tokens) ++listener.events[ChannelEvent::logins_without_renewal];
}

Task<SaslOutcome> refuse(Services& services, Session& session, std::string user, std::string message,
                         std::string reason) {
  if (message.empty()) message = wrong_credentials(session.sasl->what(), session.sasl->mechanism());
  audit_failure(services, session, user, message);
  // A name that could attack a directory reaches no log either.
  if (session.sasl->config().plain_verifier && !auth::is_safe_user_name(user)) user.clear();
  co_await fail_authentication(session, std::move(reason), std::move(user));
  SaslOutcome outcome;
  outcome.has_failed = true;
  outcome.is_retriable = message == kVerifierUnavailable || message == kIssuerUnavailable ||
                         message == kTooManyLogins || is_temporary_refusal(message);
  outcome.message = std::move(message);
  co_return outcome;
}

// Asks the verifier of the session's listener, which must have one.  The verdict is `unavailable` if the verifier takes
// longer than its time limit, or if the connection is closed meanwhile.  Runs on the connection's shard.
// This polls, so that a thread that returns from the verifier after hours needs neither the session nor the shard.
Task<auth::PasswordVerdict> verify_password(const Session& session, auth::UserPassword login) {
  constexpr std::chrono::milliseconds kPollIntervalMin{1}, kPollIntervalMax{50};
  using Verdict = auth::PasswordVerdict;
  PlainVerifier& verifier = *session.sasl->config().plain_verifier;
  if (!auth::is_safe_user_name(login.user) || !re2::RE2::FullMatch(login.user, verifier.users))
    co_return Verdict{Verdict::Kind::refused,
                      "the user name is not allowed: see muir.sasl.plain.verifier.user.pattern"};
  const Clock& clock = Shard::current()->clock();
  const Instant began = clock.now();
  const auth::PasswordChecks::Check check(verifier.checks, std::move(login));
  for (;;) {
    if (auto verdict = check.verdict()) co_return std::move(*verdict);
    if (session.is_closed) co_return Verdict{Verdict::Kind::unavailable, "the connection was closed during the check"};
    const Instant::duration waited = clock.now() - began;
    if (waited >= verifier.timeout)
      co_return Verdict{Verdict::Kind::unavailable, "no response within muir.sasl.plain.verifier.timeout.ms"};
    co_await sleep_until(clock.now() + std::clamp<Instant::duration>(waited / 4, kPollIntervalMin, kPollIntervalMax));
  }
}

// Evaluates a message of PLAIN on a listener that has a verifier.  The users of the JAAS configuration, such as the
// other brokers, do not depend on it.
Task<auth::SaslStep> evaluate_with_verifier(Session& session, auth::PlainExchange& exchange, ByteView token) {
  using Kind = auth::PasswordVerdict::Kind;
  auto login = exchange.unknown_login(token);
  if (!login) co_return exchange.evaluate(token);
  auth::PasswordVerdict verdict = co_await verify_password(session, std::move(*login));
  auth::SaslStep step = exchange.evaluate(token, verdict.kind == Kind::accepted);
  if (verdict.kind != Kind::accepted) step.reason = std::move(verdict.reason);
  if (verdict.kind == Kind::unavailable) step.message = kVerifierUnavailable;
  co_return step;
}

// The request of a re-authentication is charged to the tenant already.
auth::SaslStep evaluate_on_shard(Session& session, ByteView token) {
  if (session.tenancy == nullptr || session.is_authenticated) return session.sasl->exchange().evaluate(token);
  const auto began = CpuAccount::thread_time();
  auth::SaslStep step = session.sasl->exchange().evaluate(token);
  session.tenancy->login_time += CpuAccount::thread_time() - began;
  return step;
}

StrimziHandler* strimzi_handler_of(const Session& session) {
  return session.sasl->config().find(session.sasl->mechanism())->strimzi.get();
}

template <class Exchange>
Task<auth::SaslStep> evaluate_with_handler(Session& session, ByteView token, LoginProof& proof) {
  WaitingLogin login;
  login.client_host = session.client_host;
  login.is_abandoned = [&session] { return session.is_closed || !session.sasl->may_wait(); };
  auto& exchange = dynamic_cast<Exchange&>(session.sasl->exchange());
  StrimziStep result = co_await evaluate_by_strimzi(*strimzi_handler_of(session), login, exchange, token);
  proof.access_token = std::move(result.token);
  co_return std::move(result.step);
}

// The users of the tenant come before those of the operator.  HTTP has no SCRAM, so its users send their passwords.
Task<auth::SaslStep> evaluate_plain(Services& services, Session& session, auth::PlainExchange& exchange, ByteView token,
                                    LoginProof& proof) {
  if (has_tenant_by_address(session) || session.http != nullptr) {
    const auto login = auth::PlainExchange::login_in(token);
    if (login) proof.is_own_user = co_await is_password_of_scram_user(services, session, *login);
    if (proof.is_own_user) co_return exchange.evaluate(token, true);
  }
  if (session.sasl->mechanism() != "PLAIN") co_return evaluate_on_shard(session, token);
  if (strimzi_handler_of(session) != nullptr)
    co_return co_await evaluate_with_handler<auth::PlainExchange>(session, token, proof);
  if (session.sasl->config().plain_verifier) co_return co_await evaluate_with_verifier(session, exchange, token);
  co_return evaluate_on_shard(session, token);
}

auth::SaslStep issuer_unavailable(std::string_view why) {
  auth::SaslStep step = auth::SaslStep::failure(std::string(why));
  step.message = kIssuerUnavailable;
  return step;
}

// A tenant chooses the keys of its issuer, and so the time that a signature takes.  Its tokens are verified on the
// pool.
Task<auth::SaslStep> evaluate_bearer(Services& services, Session& session, ByteView token, LoginProof& proof) {
  proof.is_own_user = uses_tenant_issuer(session);
  if (session.tenancy != nullptr)
    session.tenancy->issuer_id = issuer_id_of(proof.is_own_user ? session.tenant : nullptr);
  if (!proof.is_own_user && strimzi_handler_of(session) != nullptr)
    co_return co_await evaluate_with_handler<auth::OAuthBearerExchange>(session, token, proof);
  const auto message = auth::parse_oauth_bearer_message(as_text(token));
  if (message) {
    const std::string_view why = co_await wait_for_issuer_keys(services, session, message->token);
    if (!why.empty()) co_return issuer_unavailable(why);
  }
  if (!proof.is_own_user || !message) co_return evaluate_on_shard(session, token);
  auth::SaslStep step;
  const TenantSet tenants = *services.tenants->current();
  const std::function<void()> verify = [&] {
    step = session.sasl->exchange().evaluate(token);
    if (step.verdict != auth::SaslStep::Verdict::success) return;
    std::string why = ambiguity_of_token(tenants, *session.tenant, message->token, services.clock.wall_ms());
    if (!why.empty()) step = auth::SaslStep::failure(std::move(why));
  };
  co_await run_login_step(services, session, *session.tenant, verify);
  co_return step;
}

Task<auth::SaslStep> evaluate(Services& services, Session& session, ByteView token, LoginProof& proof) {
  if (has_tenant_by_address(session)) {
    const bool has_turn = co_await wait_for_login_attempt(services, session, *session.tenant);
    if (!has_turn) co_return auth::SaslStep::told_failure(std::string(kTooManyLogins));
  }
  auth::SaslExchange& exchange = session.sasl->exchange();
  auto* const plain = dynamic_cast<auth::PlainExchange*>(&exchange);
  if (plain != nullptr) co_return co_await evaluate_plain(services, session, *plain, token, proof);
  if (session.sasl->mechanism() == "OAUTHBEARER") co_return co_await evaluate_bearer(services, session, token, proof);
  proof.is_own_user = auth::parse_scram_mechanism(session.sasl->mechanism()).has_value();
  co_await find_token(services, session, token);
  if (!exchange.may_wait()) co_return evaluate_on_shard(session, token);
  const auto step = [&exchange, token] { return exchange.evaluate(token); };
  co_return co_await services.login_pool.run(step);
}

// Drops what only an earlier authentication has proved.  Returns why the credential has ended during this one, if it
// has.
std::string_view settle_proof(Services& services, Session& session, bool is_own_user) {
  if (session.proof == nullptr) return {};
  const bool is_by_token = session.sasl->identity().is_by_token;
  if (is_by_token || !is_own_user) session.proof->password.reset();
  if (!is_by_token) session.proof->token_id.clear();
  session.proof->earlier_deletions = services.metadata.image()->scram.deletions();
  return removed_from_cluster(*services.metadata.image(), session, closes_on_removal(services));
}

}  // namespace

std::unique_ptr<auth::SaslExchange> begin_exchange(Services& services, Session& session, std::string_view mechanism) {
  if (mechanism == "PLAIN") return std::make_unique<auth::PlainExchange>(session.sasl->config().plain_users);
  if (mechanism == "OAUTHBEARER") return std::make_unique<auth::OAuthBearerExchange>(verify_token(services, session));
  if (const auto& kerberos = session.sasl->config().kerberos; kerberos && mechanism == "GSSAPI")
    return std::make_unique<auth::GssapiExchange>(kerberos->acceptor->new_context(), *kerberos->names);
  const auto scram = auth::parse_scram_mechanism(mechanism);
  CHECK(scram);  // The configuration enables no other mechanism.
  return std::make_unique<auth::ScramExchange>(*scram, scram_lookup(services, session, *scram),
                                               auth::ScramExchange::fresh_nonce(),
                                               services.config.value(kOldClientsKey) == "true");
}

Task<void> fail_authentication(Session& session, std::string reason, std::string user) {
  if (may_log_failure(session)) {
    log_info("Failed authentication", field("client", session.client()), field("listener", session.listener_name),
             tenant_field(session), claimed_user_field(user), field("mechanism", session.sasl->mechanism()),
             field("during", session.sasl->what()), field("why", reason));
  }
  count_event(session.listener_name,
              session.sasl->began_again_at() ? ChannelEvent::failed_renewed_logins : ChannelEvent::failed_logins);
  const auto delay = session.sasl->config().failure_delay;
  if (delay.count() > 0) co_await sleep_until(Shard::current()->clock().now() + delay);
  session.is_closed = true;
}

Task<SaslOutcome> authenticate(Services& services, Session& session, ByteView token) {
  LoginProof proof;
  auth::SaslStep step = co_await evaluate(services, session, token, proof);
  const std::string user = session.sasl->exchange().claimed_user();
  if (step.verdict == auth::SaslStep::Verdict::failure)
    co_return co_await refuse(services, session, user, std::move(step.message), std::move(step.reason));
  SaslOutcome outcome;
  outcome.bytes = std::move(step.answer);
  outcome.has_token = step.has_answer;
  if (step.verdict == auth::SaslStep::Verdict::challenge) co_return outcome;

  const auth::Principal principal{"User", session.sasl->exchange().identity().authorization_id};
  const bool has_raw_tokens = session.sasl->expects_raw_token();
  const auto* const scram = dynamic_cast<const auth::ScramExchange*>(&session.sasl->exchange());
  outcome.has_repeated_nonce = scram != nullptr && scram->has_repeated_nonce();
  const auto lifetime = session.sasl->complete(principal, services.clock);
  if (!lifetime) {
    const auth::Principal& before = *session.sasl->principal();
    std::string message = fmt::format("Cannot change principals during re-authentication from {}.{}: {}.{}",
                                      before.type, before.name, principal.type, principal.name);
    std::string reason = message;
    co_return co_await refuse(services, session, user, std::move(message), std::move(reason));
  }
  std::string_view why = settle_proof(services, session, proof.is_own_user);
  const bool is_removed = !why.empty();
  if (!is_removed) why = admit_to_tenant(services, session, principal, proof.is_own_user);
  if (why.empty() && session.tenancy != nullptr) {
    const bool has_turn = co_await finish_tenant_login(services, session);
    if (!has_turn) why = kTooManyLogins;
  }
  if (!why.empty()) {
    // A client of another tenant or network must not learn that its password is right.
    const bool is_foreign = why == kNotOfThisTenant || why == kNotInNetworks || why == kPasswordRemoved || is_removed;
    std::string message =
        is_foreign ? wrong_password(session.sasl->what(), session.sasl->mechanism()) : std::string(why);
    co_return co_await refuse(services, session, user, std::move(message), std::string(why));
  }
  count_login(session, has_raw_tokens, services.clock.now());
  session.become(principal);
  session.access_token = std::move(proof.access_token);
  session.is_authenticated = true;
  outcome.session_lifetime_ms = *lifetime;
  if (session.tenant != nullptr)
    services.audit.attempted_login(*session.tenant, {principal.name, session.client_host, session.sasl->mechanism()});
  log_debug("Authenticated", field("client", session.client()), field("principal", principal.to_string()),
            tenant_field(session), field("mechanism", session.sasl->mechanism()));
  co_return outcome;
}

PendingResponse finish_login_request(RequestContext& ctx, PendingResponse pending) {
  auto response = co_await pending;
  const auto body = body_of_response(ctx, response);
  if (!body || !uses_librdkafka(ctx.session())) co_return response;
  const auto error = static_cast<wire::ErrorCode>(wire::Reader(*body).read_int16());
  if (error == wire::ErrorCode::NETWORK_EXCEPTION) response->is_silent = ctx.session().is_closed = true;
  co_return response;
}

}  // namespace muir::server
