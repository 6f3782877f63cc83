#include "server/request/login/strimzi/token_validator.h"

#include <algorithm>
#include <map>
#include <system_error>
#include <utility>

#include "auth/claims/claim_rules.h"
#include "auth/claims/claim_values.h"
#include "auth/sasl/jwt.h"
#include "server/config/files/config_text.h"
#include "wire/base/process_singleton.h"

namespace muir::server {
namespace {

constexpr std::chrono::milliseconds kSigningKeysPollInterval{50};
constexpr std::chrono::seconds kNewKeyWaitMax{4};

struct LiveValidators {
  std::mutex mutex;
  std::map<std::pair<std::string, ConfigMap>, std::weak_ptr<TokenValidator>> by_settings;
};

TokenFailure too_many_logins() { return {"too many logins wait for the authorization server", true}; }

TokenVerdict with_text(auth::ClaimVerdict verdict, const std::string& text) {
  if (!verdict) return TokenFailure{verdict.error()};
  verdict->text = text;
  return std::move(*verdict);
}

TokenFailure missing_key(const auth::JsonWebKeys& keys, const std::string& id) {
  const auto ignored = std::ranges::find(keys.ignored(), id, &auth::JsonWebKeys::IgnoredKey::id);
  if (ignored == keys.ignored().end()) return {"the token is not a JWT whose kid names a key of the issuer"};
  return {"the token's key is ignored, because " + ignored->reason};
}

}  // namespace

TokenResult<TokenValidator*> TokenValidator::of(StrimziHandler& handler) {
  auto& live = process_singleton<LiveValidators>();
  const std::lock_guard lock(live.mutex);
  if (handler.validator != nullptr) return handler.validator.get();
  std::erase_if(live.by_settings, [](const auto& entry) { return entry.second.expired(); });
  auto& shared = live.by_settings[{handler.settings.name, handler.settings.options}];
  handler.validator = shared.lock();
  try {
    if (handler.validator == nullptr) handler.validator = std::make_shared<TokenValidator>(handler.settings);
  } catch (const std::system_error& error) {
    return TokenFailure{std::string("cannot start a thread: ") + error.what(), true};
  }
  shared = handler.validator;
  return handler.validator.get();
}

TokenValidator::TokenValidator(StrimziHandlerSettings settings) : settings_(std::move(settings)) {
  if (settings_.introspection.url || settings_.grant.url) calls_ = std::make_unique<IssuerCalls>();
  if (settings_.keys.url) keys_ = std::make_unique<SigningKeys>(settings_, client_);
}

// An unknown key may be a new one.  Only keys that are fetched after the login has begun show that it is wrong.
Task<TokenResult<void>> TokenValidator::wait_for_key(const WaitingLogin& login, std::string id) {
  const Clock& clock = Shard::current()->clock();
  while (!keys_->has_tried() && !login.is_abandoned()) co_await sleep_until(clock.now() + kSigningKeysPollInterval);
  const Instant began = std::chrono::steady_clock::now(), deadline = began + kNewKeyWaitMax;
  for (;;) {
    const auto keys = keys_->current();
    if (!keys) co_return keys.error();
    if (id.empty() || (*keys)->has(id)) co_return TokenResult<void>();
    const SigningKeys::Search search = keys_->fetch_since(began, deadline);
    const bool is_ignored = std::ranges::count((*keys)->ignored(), id, &auth::JsonWebKeys::IgnoredKey::id) > 0;
    if (search == SigningKeys::Search::done || is_ignored) co_return TokenResult<void>();
    const bool is_late = std::chrono::steady_clock::now() > deadline;
    if (search == SigningKeys::Search::failed || is_late || login.is_abandoned())
      co_return TokenFailure{"the token's key is unknown, and the issuer's keys were not fetched again", true};
    co_await sleep_until(clock.now() + kSigningKeysPollInterval);
  }
}

TokenVerdict TokenValidator::verify_signed(const std::string& token, const Clock& clock) {
  const auto keys = keys_->current();
  if (!keys) return keys.error();
  const std::string id = auth::jwt_key_id(token);
  const auth::JsonWebKey* const key = (*keys)->find(id);
  if (key == nullptr) return missing_key(**keys, id);
  if (key->fits(auth::JwsAlgorithm::EdDSA)) return TokenFailure{"Strimzi's handler accepts only RSA and EC keys"};
  const auto payload = auth::signed_payload(token, *key);
  if (!payload) return TokenFailure{"the token's signature is not valid"};
  const auto claims = auth::parse_claims(as_text(*payload));
  if (!claims) return TokenFailure{"the token's claims cannot be read"};
  return with_text(auth::judge_jwt_claims(*claims, *settings_.rules, clock.wall_ms()), token);
}

TokenVerdict TokenValidator::introspect(const std::string& token, const Clock& clock, const std::stop_token& stop) {
  const auth::ClaimRules& rules = *settings_.rules;
  const auto response = client_.introspect(token, stop);
  if (!response) return response.error();
  if (!settings_.introspection.user_info_url || !auth::needs_user_info(*response, rules))
    return with_text(auth::judge_introspection(*response, nullptr, rules, clock.wall_ms()), token);
  const auto user_info = client_.fetch_user_info(token, stop);
  if (!user_info) return user_info.error();
  return with_text(auth::judge_introspection(*response, &*user_info, rules, clock.wall_ms()), token);
}

Task<TokenVerdict> TokenValidator::validate(const WaitingLogin& login, std::string token) {
  const Clock& clock = Shard::current()->clock();
  if (keys_ != nullptr) token = std::string(trim(token));
  TokenVerdict verdict = TokenFailure{"the token is not printable ASCII without blanks"};
  if (!is_token_text(token)) co_return verdict;
  if (keys_ != nullptr) {
    const auto waited = co_await wait_for_key(login, auth::jwt_key_id(token));
    if (!waited) co_return waited.error();
    co_return verify_signed(token, clock);
  }
  const IssuerCalls::Work work = [&](const std::stop_token& stop) { verdict = introspect(token, clock, stop); };
  const bool has_run = co_await calls_->run(login, work);
  if (!has_run) verdict = too_many_logins();
  co_return verdict;
}

Task<TokenVerdict> TokenValidator::validate_client(const WaitingLogin& login, auth::UserPassword client) {
  TokenResult<std::string> token;
  const IssuerCalls::Work work = [&](const std::stop_token& stop) { token = client_.request_token(client, stop); };
  const bool has_run = co_await calls_->run(login, work);
  if (!has_run) token = too_many_logins();
  if (!token) co_return token.error();
  co_return co_await validate(login, std::move(*token));
}

}  // namespace muir::server
