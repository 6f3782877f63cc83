#pragma once

#include <chrono>
#include <memory>
#include <mutex>
#include <optional>
#include <string>

#include "auth/tls/tls_context.h"
#include "server/admin/http/admission.h"
#include "server/runtime/log_rate_limiter.h"
#include "wire/base/clock.h"

namespace muir::server {

// The certificate and the users of the admin listener.  Their files are read again when they are too old, so that
// they can change without a restart.  May be used on any thread that may block.
class AdminCredentials {
 public:
  static constexpr std::chrono::seconds kAgeMax{2}, kTlsAgeMax{30};

  struct Loaded {
    std::shared_ptr<const auth::TlsContext> tls;  // Null without TLS.
    AdminUsers users;
  };

  AdminCredentials(std::optional<auth::TlsSettings> tls, std::string users_file, const Clock& clock)
      : tls_(std::move(tls)), users_file_(std::move(users_file)), clock_(clock) {}

  // Reads the files for the first time.  Fails with a message for the operator.
  ConfigResult<> open();

  // If a file has become invalid, logs that and returns what was read before.
  std::shared_ptr<const Loaded> get();

 private:
  ConfigResult<> load_users(Loaded& next) const;
  ConfigResult<> load_tls(Loaded& next) const;

  const std::optional<auth::TlsSettings> tls_;
  const std::string users_file_;
  const Clock& clock_;
  std::mutex mutex_;
  std::shared_ptr<const Loaded> loaded_;
  Instant loaded_at_{};
  Instant tls_loaded_at_{};
  LogRateLimiter log_limiter_;
};

}  // namespace muir::server
