#pragma once

#include <atomic>
#include <functional>
#include <mutex>
#include <optional>

#include "server/admin/http/admission.h"
#include "server/admin/http/guess_limiter.h"
#include "server/runtime/log_rate_limiter.h"

namespace muir::server {

// Returns the handler for the requests of a Kafka user, or the response to a failed login.  May block.
using UserLogin = std::function<BasicResult<HttpHandler, HttpResponse>(const BasicCredentials&, const HttpRequest&)>;

// Returns the response to every wrong name, password or address.
HttpResponse login_required();

// Separates the operator's requests from all others, on a listener that admits Kafka users.  Neither they nor a
// wrong password takes one of the operator's handlers.  Used from the threads of HTTP requests.
class SharedAdmission {
 public:
  static constexpr int kHandlersMax = 96;  // Running or waiting, for the users of the cluster and of all tenants.

  explicit SharedAdmission(UserLogin log_in) : log_in_(std::move(log_in)) {}

  // Returns nothing for a request of the operator.
  std::optional<HttpResponse> respond(ReceivedRequest& received, const AdminSettings& settings,
                                      const AdminUsers& users);

 private:
  void log_failure(const std::string& peer, const std::string& user);

  const UserLogin log_in_;
  GuessLimiter guesses_;
  std::atomic<int> handlers_{0};
  std::mutex log_mutex_;
  LogRateLimiter log_limiter_;
};

}  // namespace muir::server
