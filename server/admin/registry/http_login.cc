#include "server/admin/registry/http_login.h"

#include "auth/sasl/plain_exchange.h"
#include "server/registry/stored_schema.h"
#include "server/request/client_proof.h"
#include "server/request/login/sasl_authentication.h"
#include "server/request/login/sasl_session.h"
#include "server/request/services.h"
#include "server/request/tenancy.h"
#include "server/tenancy/tenant/tenant.h"
#include "server/tenancy/tenant/tenant_session.h"
#include "wire/base/text.h"
#include "wire/codec/base64.h"

namespace muir::server {

namespace {

struct SaslAttempt {
  std::string mechanism;
  std::string message;
};

std::optional<SaslAttempt> attempt_of(const SaslListenerConfig& listener, std::string_view header) {
  const std::string_view scheme = header.substr(0, header.find(' ')), secret = trim(header.substr(scheme.size()));
  if (equals_ignoring_case(scheme, "Bearer") && listener.find("OAUTHBEARER") != nullptr)
    return SaslAttempt{"OAUTHBEARER", fmt::format("n,,\001auth=Bearer {}\001\001", secret)};
  const OwnedBytes decoded = wire::from_base64(secret).value_or(OwnedBytes());
  std::string message = '\0' + std::string(as_text(decoded));
  if (!equals_ignoring_case(scheme, "Basic") || message.find(':') == std::string::npos) return std::nullopt;
  message[message.find(':')] = '\0';
  for (const char* const mechanism : {"PLAIN", "SCRAM-SHA-512", "SCRAM-SHA-256"})
    if (listener.find(mechanism) != nullptr) return SaslAttempt{mechanism, message};
  return std::nullopt;
}

// A reverse proxy sends the requests of several users on one connection.
void begin_login(Services& services, Session& session, const std::string& mechanism) {
  static const auth::PlainUsers no_users;
  session.sasl = session.sasl->fresh();
  session.throttle = nullptr;
  if (session.proof) session.proof->password.reset();
  if (session.tenancy) session.tenancy->issuer_id.reset();
  auto exchange = mechanism.starts_with("SCRAM") ? std::make_unique<auth::PlainExchange>(no_users)
                                                 : begin_exchange(services, session, mechanism);
  session.sasl->begin(mechanism, 1, std::move(exchange), services.clock.now());
}

}  // namespace

Task<RegistryResult<>> HttpLogin::admit(RequestContext& ctx, std::string_view authorization) {
  Services& services = ctx.services();
  Session& session = ctx.session();
  if (const std::string_view why = services.tenants == nullptr ? "" : attend_tenant(services, session); !why.empty()) {
    session.is_closed = true;
    co_return RegistryError{is_temporary_refusal(why) ? RegistryCode::unavailable : RegistryCode::denied,
                            std::string(why)};
  }
  if (session.sasl == nullptr) co_return RegistryResult<>();
  std::string digest = text_digest(authorization);
  if (digest == accepted_digest_ && !session.sasl->has_expired(services.clock.now())) co_return RegistryResult<>();
  const auto attempt = attempt_of(session.sasl->config(), authorization);
  if (!attempt)
    co_return RegistryError{
        RegistryCode::unauthenticated,
        "Send the user and password of this listener by Basic authentication, or its token as a Bearer"};
  accepted_digest_.clear();
  begin_login(services, session, attempt->mechanism);
  SaslOutcome outcome = co_await authenticate(services, session, as_bytes(attempt->message));
  // OAUTHBEARER fails only after the client has acknowledged the error.
  if (!outcome.has_failed && !session.sasl->principal())
    outcome = co_await authenticate(services, session, as_bytes("\001"));
  if (outcome.has_failed || !session.sasl->principal()) {
    session.is_closed = true;
    co_return RegistryError{outcome.is_retriable ? RegistryCode::unavailable : RegistryCode::unauthenticated,
                            outcome.message};
  }
  accepted_digest_ = std::move(digest);
  co_return RegistryResult<>();
}

}  // namespace muir::server
