#pragma once

#include <atomic>
#include <functional>
#include <mutex>
#include <optional>

#include "server/admin/http/admission.h"
#include "server/admin/http/guess_limiter.h"
#include "server/runtime/log_rate_limiter.h"

namespace muir::server {

// Returns the handler for the requests of a tenant's user, or the response to a failed login.  May block.
using TenantLogin =
    std::function<BasicResult<HttpHandler, HttpResponse>(const BasicCredentials&, const std::string& peer)>;

// Returns the response to every wrong name, password or address.
HttpResponse login_required();

// Separates the operator's requests from all others, on a listener that tenants can reach.  Neither a tenant nor a
// wrong password takes one of the operator's handlers.  Used from the threads of HTTP requests.
class SharedAdmission {
 public:
  static constexpr int kHandlersMax = 96;  // Running or waiting, for all tenants.

  explicit SharedAdmission(TenantLogin log_in) : log_in_(std::move(log_in)) {}

  // Returns nothing for a request of the operator.
  std::optional<HttpResponse> respond(ReceivedRequest& received, const AdminSettings& settings,
                                      const AdminUsers& users);

 private:
  void log_failure(const std::string& peer);

  const TenantLogin log_in_;
  GuessLimiter guesses_;
  std::atomic<int> handlers_{0};
  std::mutex log_mutex_;
  LogRateLimiter log_limiter_;
};

}  // namespace muir::server
