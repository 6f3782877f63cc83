#include "server/request/login/strimzi/signing_keys.h"

#include <algorithm>
#include <utility>

#include <pthread.h>

#include "server/runtime/log.h"
#include "server/runtime/troubles.h"
#include "wire/base/backoff.h"

namespace muir::server {
namespace {

constexpr std::chrono::milliseconds kKeyPauseMin{100};  // Also if the option is 0: any client can ask for a fetch.
constexpr std::chrono::seconds kKeyBackoffMin{1}, kKeyBackoffMax{16};

}  // namespace

SigningKeys::SigningKeys(const StrimziHandlerSettings& settings, IssuerClient& client)
    : settings_(settings), client_(client), thread_([this](const std::stop_token& stop) { run(stop); }) {}

bool SigningKeys::has_tried() const {
  const std::lock_guard lock(mutex_);
  return keys_ != nullptr || !last_failure_.empty();
}

TokenResult<SigningKeys::Keys> SigningKeys::current() const {
  const std::lock_guard lock(mutex_);
  if (keys_ != nullptr && std::chrono::steady_clock::now() < expires_at_) return keys_;
  return TokenFailure{fmt::format("the issuer's keys {}: {}", keys_ == nullptr ? "cannot be fetched" : "have expired",
                                  last_failure_.empty() ? "the server has not responded" : last_failure_),
                      true};
}

SigningKeys::Search SigningKeys::fetch_since(Instant time, Instant deadline) {
  const std::lock_guard lock(mutex_);
  if (fetched_at_ >= time) return Search::done;
  if (!last_failure_.empty()) return Search::failed;
  if (tried_at_ < time && !std::exchange(is_wanted_, true)) changed_.notify_one();
  return paused_until_ < deadline ? Search::pending : Search::failed;
}

// Runs on the only thread that changes these members.
void SigningKeys::log_result(const TokenResult<auth::JsonWebKeys>& fetched) const {
  const LogField handler = field("handler", settings_.name);
  troubles().set(Job::issuer_keys, settings_.name, fetched ? "" : fetched.error().reason);
  if (!fetched)
    return log_warn("The keys of a token issuer cannot be fetched", handler, field("why", fetched.error().reason));
  if (keys_ != nullptr && last_failure_.empty() && keys_->size() == fetched->size()) return;
  log_info("Fetched the keys of a token issuer", handler, field("keys", fetched->size()),
           field("ignored", fetched->ignored().size()));
}

void SigningKeys::run(const std::stop_token& stop) {
  ::pthread_setname_np(::pthread_self(), "oauth-keys");
  const auto pause_min = std::max<std::chrono::milliseconds>(settings_.keys.pause_min, kKeyPauseMin);
  for (Backoff backoff(kKeyBackoffMin, kKeyBackoffMax);;) {
    auto fetched = client_.fetch_keys(stop);
    if (stop.stop_requested()) return;
    log_result(fetched);
    const Instant now = std::chrono::steady_clock::now();
    if (fetched) backoff.reset();
    const auto pause = fetched ? std::chrono::milliseconds() : backoff.next();
    std::unique_lock lock(mutex_);
    last_failure_ = fetched.error().reason;
    paused_until_ = now + pause_min;
    if (fetched) {
      keys_ = std::make_shared<const auth::JsonWebKeys>(std::move(*fetched));
      fetched_at_ = tried_at_;
      expires_at_ = now + settings_.keys.expiry;
      changed_.wait_until(lock, stop, now + settings_.keys.refresh, [this] { return is_wanted_; });
    }
    const auto retry_pause = std::min<std::chrono::milliseconds>(pause, settings_.keys.refresh);
    changed_.wait_until(lock, stop, now + std::max(pause_min, retry_pause), [] { return false; });
    is_wanted_ = false;
    tried_at_ = std::chrono::steady_clock::now();
  }
}

}  // namespace muir::server
