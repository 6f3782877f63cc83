#include "server/replica/encryption/transit_session.h"

#include <algorithm>
#include <utility>

#include <boost/json/object.hpp>
#include <boost/json/serialize.hpp>
#include <fmt/format.h>

#include "server/config/files/config_text.h"
#include "server/runtime/http/url_fetch.h"
#include "server/runtime/log.h"
#include "server/runtime/troubles.h"
#include "wire/base/read_file.h"
#include "wire/base/stoppable_sleep.h"

namespace muir::server {
namespace {

constexpr std::size_t kTransitResponseBytesMax = 64 << 10;
constexpr std::chrono::hours kRenewalPauseMax{1};

TransitError session_failure(std::string message) { return {TransitError::Kind::failed, std::move(message)}; }

// Some errors of the server quote the request.
void hide_secret(std::string& text, std::string_view secret) {
  if (secret.empty()) return;
  for (auto at = text.find(secret); at != std::string::npos; at = text.find(secret, at + secret.size()))
    text.replace(at, secret.size(), secret.size(), '*');
}

// Like Vault's own client, it follows one redirect of a standby, and repeats a request that came too early for one
// (412).
HttpCallResult call_vault(std::string url, const HttpCall& request) {
  constexpr int kRetriesMax = 3;
  Backoff pauses(std::chrono::milliseconds(200), std::chrono::seconds(1));
  bool is_redirected = false;
  for (int retries = 0;;) {
    auto response = call_url(url, request);
    if (!response) return response;
    const int status = response->status;
    if ((status == 301 || status == 302 || status == 307) && !std::exchange(is_redirected, true)) {
      auto target = redirect_target(url, *response);
      if (!target) return target.error();
      url = std::move(*target);
    } else if (status != 412 || ++retries > kRetriesMax ||
               std::chrono::steady_clock::now() + 2 * pauses.length() > request.deadline ||
               !sleep_unless_stopped(pauses.next(), request.stop)) {
      return response;
    }
  }
}

std::chrono::steady_clock::time_point renewal_time(std::chrono::milliseconds lease) {
  const std::chrono::milliseconds longest = kRenewalPauseMax;
  return std::chrono::steady_clock::now() + (lease.count() == 0 ? longest : std::min(lease / 2, longest));
}

}  // namespace

TransitSession::TransitSession(const TransitSettings& settings)
    : settings_(settings), thread_([this](const std::stop_token& stop) { refresh_until_stopped(stop); }) {}

TransitResult<TransitResponse> TransitSession::post(const std::string& url, const std::string& body,
                                                    const std::stop_token& stop) {
  const auto token = current_token(stop);
  if (!token) return token.error();
  auto response = send(url, *token, body, stop);
  if (response || response.error().kind != TransitError::Kind::denied || !settings_.login) return response;
  const auto next = token_after_denial(*token, stop);
  if (!next) return session_failure(fmt::format("{}; {}", response.error().message, next.error().message));
  return *next == *token ? response : send(url, *next, body, stop);
}

TransitResult<std::string> TransitSession::read_secret() const {
  const std::string& file = settings_.login ? settings_.login->secret_file : settings_.token_file;
  const auto text = read_named_file(file, settings_.timeout);
  if (!text) return session_failure(text.error().message);
  std::string_view secret = *text;
  if (secret.starts_with("\xEF\xBB\xBF")) secret.remove_prefix(3);
  secret = trim(secret);
  if (!is_transit_secret(secret)) return session_failure(fmt::format("the content of {} is not a token", file));
  return std::string(secret);
}

TransitResult<std::string> TransitSession::current_token(const std::stop_token& stop) {
  if (!settings_.login) return read_secret();
  Lock lock(mutex_);
  changed_.wait_for(lock, stop, settings_.timeout, [this] { return refreshes_ > 0; });
  if (!token_.empty()) return token_;
  return session_failure(failure_.empty() ? "failed to log in: no response in time" : failure_);
}

// A renewal shows whether the token is invalid.  One that only lacks a permission is rarely replaced.
TransitResult<std::string> TransitSession::token_after_denial(const std::string& denied, const std::stop_token& stop) {
  Lock lock(mutex_);
  if (token_ != denied) return token_;
  is_wanted_ = true;
  changed_.notify_all();
  const std::uint64_t before = refreshes_;
  if (!is_resting_) changed_.wait_for(lock, stop, settings_.timeout, [&] { return refreshes_ != before; });
  if (!failure_.empty()) return session_failure(failure_);
  return token_;
}

TransitResult<TransitResponse> TransitSession::send(const std::string& url, std::string_view token,
                                                    const std::string& body, const std::stop_token& stop,
                                                    std::string_view secret) {
  const std::string token_header = token.empty() ? "" : fmt::format("X-Vault-Token: {}\r\n", token);
  const HttpCall request{.deadline = SteadyClock::now() + settings_.timeout,
                         .response_bytes_max = kTransitResponseBytesMax,
                         .headers = token_header + "X-Vault-Request: true\r\n",
                         .content_type = kJsonContent,
                         .body = as_bytes(body),
                         .stop = stop,
                         .ca_file = settings_.ca_file};
  auto response = call_vault(url, request);
  is_silent_ = !response && SteadyClock::now() >= request.deadline;
  if (!response) return session_failure(response.error().message);
  if (!response->is_success()) hide_secret(response->body, token.empty() ? secret : token);
  return parse_transit_response(response->status, response->body);
}

void TransitSession::refresh_until_stopped(const std::stop_token& stop) {
  Backoff failures(kRefreshPauseMin, kCheckInterval);
  for (bool is_wanted = false;;) {
    const auto secret = read_secret();
    if (secret && std::exchange(lease_.secret, *secret) != *secret) {
      lease_.rejections.reset();
      lease_.next_login = {};
      if (!settings_.login || !failure_.empty()) lease_.due_at = {};
    }
    const bool is_due = is_wanted || SteadyClock::now() >= lease_.due_at;
    if (is_due) {
      const auto done = refresh(is_wanted, stop);
      if (stop.stop_requested()) return;
      if (done) failures.reset();
      if (!done) lease_.due_at = SteadyClock::now() + failures.next();
      publish(done.error().message);
    }
    Lock lock(mutex_);
    if (is_due) changed_.wait_for(lock, stop, kRefreshPauseMin, [] { return false; });
    is_resting_ = false;
    const auto wake_at = std::min(lease_.due_at, SteadyClock::now() + kCheckInterval);
    changed_.wait_until(lock, stop, wake_at, [this] { return is_wanted_; });
    if (stop.stop_requested()) return;
    is_wanted = std::exchange(is_wanted_, false);
  }
}

TransitResult<void> TransitSession::refresh(bool is_denied, const std::stop_token& stop) {
  if (!settings_.login) return renew_from_file(stop);
  if (token_.empty()) return log_in(stop);
  const auto renewed = send(settings_.renewal_url, token_, "{}", stop);
  if (!renewed && renewed.error().kind == TransitError::Kind::failed)
    return session_failure("failed to renew the token: " + renewed.error().message);
  // The lease becomes shorter as the token nears its maximum lifetime.
  if (!renewed || renewed->lease * 4 < lease_.length * 3) return log_in(stop);
  if (!is_denied) lease_.replacements.reset();
  // A token keeps the policies that its role had at the login, so only a new one benefits from a corrected role.
  if (is_denied && SteadyClock::now() >= lease_.next_replacement) return log_in(stop);
  lease_.due_at = renewal_time(renewed->lease);
  return {};
}

// The token may be one that cannot be renewed, and that another program replaces.  If it is invalid, requests show
// that.
TransitResult<void> TransitSession::renew_from_file(const std::stop_token& stop) {
  const auto token = read_secret();
  if (!token) return token.error();
  const auto renewed = send(settings_.renewal_url, *token, "{}", stop);
  if (!renewed && renewed.error().kind == TransitError::Kind::failed)
    return session_failure("failed to renew the token: " + renewed.error().message);
  lease_.due_at = renewal_time(renewed ? renewed->lease : std::chrono::seconds(0));
  return {};
}

// Vault locks a role after a few wrong secrets, so a rejected one is repeated ever more rarely.
TransitResult<void> TransitSession::log_in(const std::stop_token& stop) {
  const TransitLogin& login = *settings_.login;
  const auto secret = read_secret();
  if (!secret) return session_failure("failed to log in: " + secret.error().message);
  if (SteadyClock::now() < lease_.next_login) return session_failure(lease_.rejection);
  const boost::json::object fields{{login.role_field, login.role}, {login.secret_field, *secret}};
  auto response = send(login.url, {}, boost::json::serialize(fields), stop, *secret);
  if (response && response->token.empty()) response = session_failure("the response has no token");
  if (!response) {
    lease_.rejection = fmt::format("failed to log in at {}: {}", login.url, response.error().message);
    const TransitError::Kind kind = response.error().kind;
    if (kind != TransitError::Kind::failed) lease_.next_login = SteadyClock::now() + lease_.rejections.next();
    if (kind == TransitError::Kind::rejected && login.secret_field == "secret_id" &&
        ++lease_.wrong_secrets >= kQuickWrongSecretsMax) {
      lease_.next_login = SteadyClock::now() + kWrongSecretPause;
      lease_.rejection +=
          fmt::format("; trying again in {} minutes, or when {} changes", kWrongSecretPause.count(), login.secret_file);
    }
    return session_failure(lease_.rejection);
  }
  lease_.rejections.reset();
  lease_.wrong_secrets = 0;
  lease_.next_replacement = SteadyClock::now() + lease_.replacements.next();
  lease_.length = response->lease;
  lease_.due_at = renewal_time(response->lease);
  log_info("Logged in to Vault", field("url", login.url), field("lease_seconds", response->lease.count()));
  const Lock lock(mutex_);
  token_ = std::move(response->token);
  return {};
}

void TransitSession::publish(const std::string& failure) {
  troubles().set(Job::transit_token, settings_.url, failure);
  if (!failure.empty() && failure != failure_)
    log_warn("Failed to refresh the token for Vault", field("error", failure));
  const Lock lock(mutex_);
  failure_ = failure;
  ++refreshes_;
  is_resting_ = true;
  changed_.notify_all();
}

}  // namespace muir::server
