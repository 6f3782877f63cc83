#include "server/admin/http/shared_admission.h"

#include <memory>

#include "server/runtime/claimed_user_field.h"
#include "server/runtime/log.h"

namespace muir::server {

HttpResponse login_required() {
  return password_required(
      "A user name and a password are required. Users of a tenant log in as USER@TENANT. "
      "Their password is accepted only from an address at which it is also sufficient for the tenant's Kafka listener. "
      "The audit log has the reason for a rejection.");
}

std::optional<HttpResponse> SharedAdmission::respond(ReceivedRequest& received, const AdminSettings& settings,
                                                     const AdminUsers& users) {
  const auto given = BasicCredentials::parse(received.authorization);
  // A password takes precedence over a certificate, so that the operator's browser can show a tenant's view.
  if (!given) return settings.principals.contains(received.principal) ? std::nullopt : std::optional(login_required());
  HttpRequest& request = received.request;
  const auto attempt = guesses_.begin(given->name, request.peer, system_clock().now());
  if (!attempt) return too_many_requests("There are too many attempts to log in with this name.");
  if (users.authenticate(received.authorization)) {
    guesses_.succeeded(*attempt);
    return std::nullopt;
  }
  const auto release = [](std::atomic<int>* count) { --*count; };
  const std::unique_ptr<std::atomic<int>, decltype(release)> counted(&handlers_, release);
  if (++handlers_ > kHandlersMax) return too_many_requests("Too many requests are in progress.");
  const auto handler = log_in_(*given, request);
  if (!handler) {
    if (handler.error().status == 401) log_failure(request.peer, given->name);
    return handler.error();
  }
  guesses_.succeeded(*attempt);
  request.user = given->name;
  request.role = AdminRole::kafka;
  if (auto refusal = check_write(received)) return refusal;
  return (*handler)(request);
}

void SharedAdmission::log_failure(const std::string& peer, const std::string& user) {
  const std::lock_guard lock(log_mutex_);
  if (log_limiter_.admits(system_clock().now())) {
    log_info("Failed authentication", field("listener", "muir.admin.listener"), field("client", peer),
             claimed_user_field(user), field("not_logged_before", log_limiter_.left_out()));
  }
}

}  // namespace muir::server
