#include "server/request/login/strimzi/strimzi_login.h"

#include <utility>

#include "server/request/login/strimzi/token_validator.h"

namespace muir::server {
namespace {

constexpr std::string_view kTokenPrefix = "$accessToken:";

StrimziStep without_token(auth::SaslStep step) { return {std::move(step), nullptr}; }

StrimziStep with_verdict(auth::SaslStep step, TokenVerdict verdict) {
  if (verdict) return {std::move(step), std::make_shared<const auth::AccessToken>(std::move(*verdict))};
  step.reason = verdict.error().reason;
  if (verdict.error().is_retriable) step.message = kIssuerUnavailable;
  return without_token(std::move(step));
}

Task<TokenVerdict> validate_token(StrimziHandler& handler, const WaitingLogin& login, std::string token) {
  const auto validator = TokenValidator::of(handler);
  if (!validator) co_return validator.error();
  co_return co_await (*validator)->validate(login, std::move(token));
}

// The password is a client's secret, or a token for the user.
Task<TokenVerdict> validate_password(StrimziHandler& handler, const WaitingLogin& login, auth::UserPassword given) {
  if (given.password.starts_with(kTokenPrefix)) {
    given.password.erase(0, kTokenPrefix.size());
  } else if (handler.settings.grant.url) {
    const auto validator = TokenValidator::of(handler);
    if (!validator) co_return validator.error();
    co_return co_await (*validator)->validate_client(login, std::move(given));
  }
  TokenVerdict verdict = co_await validate_token(handler, login, std::move(given.password));
  if (verdict && verdict->principal_name != given.user) verdict = TokenFailure{"the token is for another user"};
  co_return verdict;
}

}  // namespace

Task<StrimziStep> evaluate_by_strimzi(StrimziHandler& handler, const WaitingLogin& login,
                                      auth::OAuthBearerExchange& exchange, ByteView message) {
  const auto parsed = auth::parse_oauth_bearer_message(as_text(message));
  if (!parsed) co_return without_token(exchange.evaluate(message));
  std::string token(parsed->token);
  TokenVerdict verdict = co_await validate_token(handler, login, std::move(token));
  auth::SaslStep step = auth::SaslStep::failure({});
  if (verdict) step = exchange.conclude(*parsed, {verdict->expires_at_ms, verdict->principal_name});
  co_return with_verdict(std::move(step), std::move(verdict));
}

Task<StrimziStep> evaluate_by_strimzi(StrimziHandler& handler, const WaitingLogin& login, auth::PlainExchange& exchange,
                                      ByteView message) {
  auto given = auth::PlainExchange::login_in(message);
  if (!given || given->user.empty() || given->password.empty()) co_return without_token(exchange.evaluate(message));
  TokenVerdict verdict = co_await validate_password(handler, login, std::move(*given));
  auth::SaslStep step = exchange.evaluate(message, verdict.has_value());
  if (verdict && handler.has_principal_builder) exchange.set_principal_name(verdict->principal_name);
  co_return with_verdict(std::move(step), std::move(verdict));
}

}  // namespace muir::server
