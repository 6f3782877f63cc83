#pragma once

#include <chrono>
#include <condition_variable>
#include <memory>
#include <mutex>
#include <stop_token>
#include <string>
#include <thread>
#include <utility>

#include "server/transport/tokens/issued_token.h"
#include "server/transport/tokens/token_settings.h"

namespace muir::server {

// Keeps the OAuth token with which this process authenticates to brokers.  Its own thread gets and renews the token, so
// the number of requests to the issuer does not depend on the number of connections.  Any thread may call it.
class TokenSource {
 public:
  struct State {
    std::string message;  // The first message of OAUTHBEARER, with the newest token.  Secret.
    std::string failure;  // Why the last attempt failed; empty if it succeeded.
    TokenForHost for_host = nullptr;

    bool is_pending() const { return message.empty() && failure.empty(); }  // The first attempt has not ended.
  };

  // Returns the existing source with these settings, or a new one.  So a reloaded configuration keeps its token.
  static std::shared_ptr<TokenSource> shared_for(const TokenSettings& settings);

  explicit TokenSource(TokenSettings settings) : settings_(std::move(settings)) {}

  // Does not block.  The first call starts the thread.
  State state();

  // Reports that a broker has rejected the token, which may have been revoked.  It is then renewed early, at most once
  // in sasl.login.retry.backoff.max.ms.
  void note_rejection();

 private:
  void renew_until_stopped(const std::stop_token& stop);
  void publish(const TokenResult& token);
  void pause(std::chrono::milliseconds delay, const std::stop_token& stop);

  const TokenSettings settings_;
  std::mutex mutex_;
  std::condition_variable_any changed_;
  State state_;
  bool is_rejected_ = false;
  std::jthread thread_;
};

}  // namespace muir::server
