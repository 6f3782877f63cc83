#pragma once

#include <atomic>
#include <chrono>
#include <cstddef>
#include <functional>
#include <list>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <thread>

#include "server/admin/http/admin_credentials.h"
#include "server/admin/http/admin_settings.h"
#include "server/admin/http/http_message.h"
#include "server/admin/http/login_watch.h"
#include "server/admin/http/shared_admission.h"

namespace muir::server {

class HttpStream;

// Serves HTTP on the admin listener, with a thread for each connection (ADR 117).  No shard waits for it.
// Owner: the thread that starts and stops the process.
class HttpServer {
 public:
  // A further connection replaces one that waits for its peer, so that probes always get through.
  static constexpr std::size_t kConnectionsMax = 64;
  static constexpr std::size_t kConnectionsWithTenantsMax = kConnectionsMax + SharedAdmission::kHandlersMax;
  // Further requests get the status 503.  Health checks do not count.
  static constexpr int kHandlersMax = 24;
  static constexpr std::chrono::seconds kRequestTimeMax{75};  // From the last response to the end of the next request.
  static constexpr std::chrono::seconds kResponseTimeMax{60};

  struct Handlers {
    // Gets each request first, without authentication.  Never blocks.  Returns nothing for other paths.
    std::function<std::optional<HttpResponse>(const HttpRequest&)> health;
    HttpHandler others;
    UserLogin log_in_user = {};  // Empty: only the operator is admitted.
  };

  // Takes the ownership of a non-blocking listening socket, and begins to serve.  `credentials` outlives this.
  HttpServer(int listening_fd, AdminSettings settings, AdminCredentials& credentials, Handlers handlers);
  HttpServer(const HttpServer&) = delete;
  HttpServer& operator=(const HttpServer&) = delete;

  // Closes all connections, and waits for the handlers that run.
  ~HttpServer();

 private:
  struct Connection {
    int fd = -1;  // Closed after its thread has ended.
    std::string peer;
    std::thread thread;
    // The maximum while a handler runs.  The minimum if the connection is being replaced, so that no handler begins.
    std::atomic<std::chrono::steady_clock::time_point> waits_since;
    std::atomic<bool> has_ended{false};
  };

  // Describes a client before its first request.
  struct Client {
    std::string address;
    bool is_hidden = false;  // The address is that of a load balancer.
    std::string principal;   // Empty if it has no certificate.
  };

  void accept_loop();
  void begin(int fd, std::string peer);
  void make_room();
  void remove(std::list<Connection>::iterator connection);
  void serve(Connection& connection);
  bool read_proxy_header(HttpStream& stream, Client& client);
  bool serve_request(Connection& connection, HttpStream& stream, std::string& bytes, const Client& client);
  HttpResponse respond(ReceivedRequest& received);
  HttpResponse respond_to_operator(ReceivedRequest& received);

  const int listening_fd_;
  const AdminSettings settings_;
  AdminCredentials& credentials_;
  const Handlers handlers_;
  const std::unique_ptr<SharedAdmission> tenants_;  // May be null.
  std::list<Connection> connections_;               // Owner: the accepting thread.
  std::atomic<int> running_handlers_{0};
  std::mutex wrong_passwords_;  // Held during the delay after one.
  std::atomic<bool> is_stopping_{false};
  LogRateLimiter headers_limiter_;
  std::mutex headers_mutex_;  // Guards headers_limiter_.
  LoginWatch logins_;
  std::thread accepting_;
};

}  // namespace muir::server
