#pragma once

#include <memory>
#include <mutex>
#include <string>

#include "server/admin/console/console.h"
#include "server/admin/http/shared_admission.h"
#include "server/admin/metrics/metrics_collector.h"
#include "server/process/admin/tenant_passwords.h"

namespace muir::server {

// Serves the console, /api/v1 and /metrics to the users of tenants (docs/operate/console.md).  The console connects to
// the brokers as this broker, and delegates each connection to the user.  So the brokers isolate, authorize and limit
// its requests like those of any client of the tenant (ADR 117).
// Owner: the AdminListener.  Used from the threads of HTTP requests, while the shards run.
class SelfService {
 public:
  // Writes the metrics for a user of a tenant.
  using Scrape = std::function<HttpResponse(const HttpRequest&, const Tenant&, const auth::Subject&)>;

  // The process has tenants.  `collector` outlives this.
  SelfService(MetricSources sources, const MetricsCollector& collector, bool is_writable, Scrape scrape);

  // A UserLogin.
  BasicResult<HttpHandler, HttpResponse> log_in(const BasicCredentials& given, const HttpRequest& first);

 private:
  struct User {
    std::string name;
    std::shared_ptr<const Tenant> tenant;
    std::string listener;  // The one whose addresses the user sees.
  };

  void watch(const HttpRequest& request, const User& user, PasswordMechanisms offered) const;
  void log_refusal(const User& user, const std::string& peer, std::string_view why);
  HttpResponse respond(const User& user, const HttpRequest& request);
  HttpResponse call_api(const User& user, const HttpRequest& request);
  void connect_console(const User& user, const std::string& peer, ConsoleSettings& settings);
  void log_connection_failure(std::string_view why);

  const MetricSources sources_;
  const MetricsCollector& collector_;
  const bool is_writable_;
  const Scrape scrape_;
  TenantPasswords passwords_;
  RequestGate requests_{RequestGate::Limits()};  // By tenant.
  std::mutex log_mutex_;
  LogRateLimiter log_limiter_;
  LogRateLimiter refusals_limiter_;
};

}  // namespace muir::server
