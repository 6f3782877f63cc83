#include "server/transport/tokens/token_source.h"

#include <algorithm>
#include <random>
#include <system_error>
#include <vector>

#include <fmt/format.h>

#include "server/runtime/http/http_text.h"
#include "server/runtime/http/url_fetch.h"
#include "server/runtime/log.h"
#include "server/runtime/troubles.h"
#include "server/transport/tokens/msk_login.h"
#include "wire/base/backoff.h"
#include "wire/base/clock.h"
#include "wire/base/process_singleton.h"
#include "wire/base/read_file.h"

namespace muir::server {
namespace {

constexpr std::chrono::seconds kFileInterval{1};
constexpr std::chrono::seconds kAssumedLifetime{300};  // For a token that does not say when it expires.

struct SharedSources {
  std::mutex mutex;
  std::vector<std::weak_ptr<TokenSource>> sources;
};

TokenResult read_token_file(const std::string& path) {
  const auto text = read_named_file(path, kFileInterval);
  if (!text) return text.error().message;
  auto token = parse_bearer_token(*text, system_clock().wall_ms());
  if (!token) return fmt::format("{}: {}", path, token.error());
  return token;
}

TokenResult request_token(const TokenEndpoint& endpoint, const std::stop_token& stop) {
  HttpCall call{.deadline = std::chrono::steady_clock::now() + endpoint.connect_timeout + endpoint.read_timeout,
                .response_bytes_max = kTokenResponseBytesMax,
                .headers = endpoint.headers,
                .content_type = kFormContent,
                .stop = stop,
                .trusted_pem = endpoint.trusted_pem,
                .checks_host_name = endpoint.checks_host_name,
                .connect_timeout = endpoint.connect_timeout,
                .read_timeout = endpoint.read_timeout};
  std::string form = endpoint.form;
  if (!endpoint.assertion_file.empty()) {
    const auto assertion = read_token_file(endpoint.assertion_file);
    if (!assertion) return assertion.error();
    form += "&client_assertion=" + form_escaped(assertion->text);
  }
  call.body = as_bytes(form);
  const auto response = call_url(endpoint.url, call);
  if (!response) return response.error().message;
  return parse_token_response(response->status, response->body, system_clock().wall_ms());
}

TokenResult get_token(const TokenSettings& settings, const std::stop_token& stop) {
  if (!settings.file.empty()) return read_token_file(settings.file);
  if (!settings.fixed_token.empty()) return parse_bearer_token(settings.fixed_token, system_clock().wall_ms());
  if (settings.msk_options) return request_msk_token(*settings.msk_options, stop);
  return request_token(settings.endpoint, stop);
}

std::chrono::milliseconds time_until_renewal(const IssuedToken& token, const TokenSettings& settings) {
  if (!settings.file.empty()) return kFileInterval;
  auto lifetime = token.lifetime.value_or(kAssumedLifetime);
  if (settings.lifetime_max.count() > 0) lifetime = std::min(lifetime, settings.lifetime_max);
  std::random_device random;
  return renewal_delay(lifetime, settings.renewal, std::uniform_real_distribution<>()(random));
}

}  // namespace

std::shared_ptr<TokenSource> TokenSource::shared_for(const TokenSettings& settings) {
  auto& shared = process_singleton<SharedSources>();
  const std::scoped_lock lock(shared.mutex);
  std::erase_if(shared.sources, [](const auto& source) { return source.expired(); });
  for (const auto& known : shared.sources)
    if (auto source = known.lock(); source && source->settings_ == settings) return source;
  auto source = std::make_shared<TokenSource>(settings);
  shared.sources.push_back(source);
  return source;
}

TokenSource::State TokenSource::state() {
  const std::scoped_lock lock(mutex_);
  try {
    if (!thread_.joinable()) thread_ = std::jthread([this](const std::stop_token& stop) { renew_until_stopped(stop); });
  } catch (const std::system_error& error) {
    return {.failure = fmt::format("failed to start a thread: {}", error.what())};
  }
  return state_;
}

void TokenSource::note_rejection() {
  const std::scoped_lock lock(mutex_);
  is_rejected_ = true;
  changed_.notify_one();
}

void TokenSource::renew_until_stopped(const std::stop_token& stop) {
  const TokenRenewal& renewal = settings_.renewal;
  Backoff backoff(renewal.retry_backoff, renewal.retry_backoff_max);
  while (!stop.stop_requested()) {
    const TokenResult token = get_token(settings_, stop);
    if (stop.stop_requested()) return;
    publish(token);
    troubles().set(Job::oauth_token, "", token.error());
    pause(token ? time_until_renewal(*token, settings_) : backoff.next(), stop);
    if (token) backoff.reset();
  }
}

// After a failure the previous token stays in use: the broker decides whether it is still valid.
void TokenSource::publish(const TokenResult& token) {
  std::unique_lock lock(mutex_);
  if (token) state_.message = bearer_message(token->text, settings_.extensions);
  if (token) state_.for_host = token->for_host;
  // Without any token, the connections report the failure.
  const bool is_logged = !token && !state_.message.empty() && state_.failure != token.error();
  state_.failure = token.error();
  is_rejected_ = false;
  lock.unlock();
  if (is_logged) log_warn("Failed to renew the OAuth token", field("why", token.error()));
}

void TokenSource::pause(std::chrono::milliseconds delay, const std::stop_token& stop) {
  const auto shortest = std::min(delay, settings_.renewal.retry_backoff_max);
  std::unique_lock lock(mutex_);
  changed_.wait_for(lock, stop, shortest, [] { return false; });
  changed_.wait_for(lock, stop, delay - shortest, [this] { return is_rejected_; });
}

}  // namespace muir::server
