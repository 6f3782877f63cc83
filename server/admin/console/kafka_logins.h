#pragma once

#include <chrono>
#include <memory>
#include <mutex>
#include <string>
#include <vector>

#include "server/admin/console/console.h"
#include "server/admin/http/request_gate.h"
#include "server/admin/http/shared_admission.h"
#include "server/transport/node_security.h"

namespace muir::server {

// Serves the console to the users of a listener with PLAIN or SCRAM.  Each connection of a request logs in with the
// user's own password, so the brokers authenticate, authorize and audit it like any client (ADR 128).
// Owner: the admin listener.  Used from the threads of HTTP requests.
class KafkaLogins {
 public:
  // Reads the file of muir.admin.console.login.config.  The users get the settings of `console`, except for its
  // brokers and its identity.  Blocks.
  static ConfigResult<std::unique_ptr<KafkaLogins>> open(const std::string& file, ConsoleSettings console);

  // A UserLogin.
  BasicResult<HttpHandler, HttpResponse> log_in(const BasicCredentials& given, const HttpRequest& first);

 private:
  using Security = std::shared_ptr<const NodeSecurity>;

  // A recent login.  It saves a request one connection, and the loading of the trust store.
  struct Verified {
    OwnedBytes proof;
    Security security;
    Instant expires{};
  };

  static constexpr std::size_t kVerifiedMax = 256;
  static constexpr std::chrono::seconds kVerifiedAgeMax{3};

  KafkaLogins(ConsoleSettings console, NodeSecuritySettings client);

  Security find_verified(const OwnedBytes& proof);
  BasicResult<Security, HttpResponse> verify(const BasicCredentials& given);
  HttpResponse respond(const Security& security, const HttpRequest& request);
  void log_failure(const std::string& user, const std::string& why);

  const ConsoleSettings console_;
  const NodeSecuritySettings client_;  // Its login has only the mechanism.
  const OwnedBytes key_;
  RequestGate logins_{{.entered_each = 16}};    // By address.
  RequestGate requests_{{.entered_each = 16}};  // By user.
  std::mutex mutex_;
  std::vector<Verified> verified_;
  LogRateLimiter log_limiter_;
};

}  // namespace muir::server
