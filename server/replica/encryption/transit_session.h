#pragma once

#include <atomic>
#include <chrono>
#include <condition_variable>
#include <cstdint>
#include <mutex>
#include <stop_token>
#include <string>
#include <string_view>
#include <thread>

#include "server/config/encryption_settings.h"
#include "server/replica/encryption/transit_response.h"
#include "wire/base/backoff.h"

namespace muir::server {

// Sends requests to Vault or OpenBao with a valid token.  A thread of its own logs in, and renews the token after half
// of its lease, also while there are no requests.  No error contains a token or a secret.  Any thread may use it.
class TransitSession {
 public:
  static constexpr std::chrono::milliseconds kRefreshPauseMin{500};
  static constexpr std::chrono::seconds kCheckInterval{5};  // For the file, and for a server that fails.
  static constexpr std::chrono::minutes kRejectedPauseMax{5};
  // By default, Vault locks an AppRole after five wrong secret ids, and forgets them after 15 minutes without another.
  static constexpr int kQuickWrongSecretsMax = 3;
  static constexpr std::chrono::minutes kWrongSecretPause{16};

  // `settings` outlive this object.
  explicit TransitSession(const TransitSettings& settings);

  // Repeats a request that is denied if it gets a new token.  Each step blocks until the time-out at most, or until
  // `stop` is requested.
  TransitResult<TransitResponse> post(const std::string& url, const std::string& body, const std::stop_token& stop);

  // Returns whether the last request has timed out.
  bool is_silent() const { return is_silent_; }

 private:
  using SteadyClock = std::chrono::steady_clock;
  using Lock = std::unique_lock<std::mutex>;

  // What only the thread uses.
  struct Lease {
    std::string secret;             // The content of the file at the last refresh.
    std::chrono::seconds length{};  // At the login.
    SteadyClock::time_point due_at{};
    Backoff rejections{std::chrono::seconds(1), kRejectedPauseMax};
    SteadyClock::time_point next_login{};
    std::string rejection;
    int wrong_secrets = 0;  // Since the last login.
    Backoff replacements{std::chrono::seconds(15), std::chrono::hours(1)};
    SteadyClock::time_point next_replacement{};  // Of a valid token that is denied.
  };

  TransitResult<std::string> read_secret() const;
  TransitResult<std::string> current_token(const std::stop_token& stop);
  TransitResult<std::string> token_after_denial(const std::string& denied, const std::stop_token& stop);
  TransitResult<TransitResponse> send(const std::string& url, std::string_view token, const std::string& body,
                                      const std::stop_token& stop, std::string_view secret = {});

  void refresh_until_stopped(const std::stop_token& stop);
  // These three set lease_.due_at after a success.
  TransitResult<void> refresh(bool is_denied, const std::stop_token& stop);
  TransitResult<void> renew_from_file(const std::stop_token& stop);
  TransitResult<void> log_in(const std::stop_token& stop);
  void publish(const std::string& failure);

  const TransitSettings& settings_;
  std::atomic<bool> is_silent_{false};
  Lease lease_;
  std::mutex mutex_;  // Guards the following members.  Only the thread changes token_ and failure_.
  std::condition_variable_any changed_;
  std::string token_;    // From the last login.
  std::string failure_;  // Of the last refresh.
  std::uint64_t refreshes_ = 0;
  bool is_wanted_ = false;  // A request was denied.
  bool is_resting_ = false;
  std::jthread thread_;
};

}  // namespace muir::server
