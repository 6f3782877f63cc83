#pragma once

#include <condition_variable>
#include <cstdint>
#include <memory>
#include <mutex>
#include <string>
#include <thread>

#include "server/request/login/strimzi/issuer_client.h"
#include "wire/base/clock.h"

namespace muir::server {

// The public keys of one handler's issuer.  A thread of its own fetches them, so no function waits for the server.
// Used from every thread.
class SigningKeys {
 public:
  using Keys = std::shared_ptr<const auth::JsonWebKeys>;

  // Begins the first fetch.  Both arguments outlive this object.  Throws std::system_error if it gets no thread.
  SigningKeys(const StrimziHandlerSettings& settings, IssuerClient& client);

  // Returns whether the first fetch has ended.
  bool has_tried() const;

  // Fails unless a fetch has succeeded within oauth.jwks.expiry.seconds.
  TokenResult<Keys> current() const;

  enum class Search : std::uint8_t { done, pending, failed };

  // Asks for keys from a fetch that begins at `time` or later, as soon as oauth.jwks.refresh.min.pause.seconds allows.
  // Returns `failed` while the last fetch has failed, or if that pause lasts beyond `deadline`.
  Search fetch_since(Instant time, Instant deadline);

 private:
  void run(const std::stop_token& stop);
  void log_result(const TokenResult<auth::JsonWebKeys>& fetched) const;

  const StrimziHandlerSettings& settings_;
  IssuerClient& client_;
  mutable std::mutex mutex_;  // Never held during a fetch.
  std::condition_variable_any changed_;
  Keys keys_;
  Instant tried_at_{};    // When the last fetch began; not set for the first.
  Instant fetched_at_{};  // The same for the fetch of keys_.
  Instant paused_until_{};
  Instant expires_at_{};
  std::string last_failure_;  // Empty after a success.
  bool is_wanted_ = false;
  std::jthread thread_;  // The last member: it is stopped and joined first.
};

}  // namespace muir::server
