#include "server/admin/http/http_server.h"

#include <algorithm>
#include <exception>
#include <map>
#include <system_error>
#include <utility>

#include <netinet/in.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <pthread.h>
#include <sys/socket.h>
#include <unistd.h>

#include "server/admin/http/client_address.h"
#include "server/admin/http/http_stream.h"
#include "server/admin/http/response_body.h"
#include "server/runtime/claimed_user_field.h"
#include "server/runtime/log.h"
#include "server/runtime/printed_address.h"

namespace muir::server {
namespace {

using Time = std::chrono::steady_clock;
using State = HttpRequestParser::State;

constexpr std::chrono::milliseconds kAcceptRetry{100};
constexpr std::chrono::milliseconds kWrongPasswordDelay{100};
constexpr std::chrono::seconds kFinishTimeMax{2};
constexpr std::chrono::seconds kProxyHeaderTimeMax{5};
constexpr int kCleanUpIntervalMs = 1000;
constexpr Time::time_point kInHandler = Time::time_point::max(), kReplaced = Time::time_point::min();

HttpResponse refusal_of(State state) {
  if (state == State::too_large) return {.status = 413, .body = "The request is too large.\n"};
  return {.status = 400, .body = "The request is not valid HTTP.\n"};
}

HttpResponse response_to(const std::exception& failure) {
  log_error("Failed to respond on the admin listener", field("error", failure.what()));
  return {.status = 500, .body = "The request failed; see the log.\n"};
}

// Ends the connection so that closing it also discards the bytes that the client has not received.
void abort_connection(int fd) {
  const linger at_once{1, 0};
  ::setsockopt(fd, SOL_SOCKET, SO_LINGER, &at_once, sizeof at_once);
  ::shutdown(fd, SHUT_RDWR);
}

// The principals of certificates do not change while the process runs.
void watch_operator(const ReceivedRequest& received, const AdminSettings& settings, AdminCredentials& credentials) {
  if (settings.users_file.empty() || settings.principals.contains(received.principal)) return;
  received.request.login->depend_on([&credentials, given = received.authorization, role = received.request.role] {
    const auto loaded = credentials.get();
    const auto user = loaded->users.authenticate(given);
    return user && loaded->users.role_of(*user) == role;
  });
}

}  // namespace

HttpServer::HttpServer(int listening_fd, AdminSettings settings, AdminCredentials& credentials, Handlers handlers)
    : listening_fd_(listening_fd),
      settings_(std::move(settings)),
      credentials_(credentials),
      handlers_(std::move(handlers)),
      tenants_(handlers_.log_in_user ? std::make_unique<SharedAdmission>(handlers_.log_in_user) : nullptr),
      accepting_([this] { accept_loop(); }) {}

HttpServer::~HttpServer() {
  is_stopping_ = true;
  ::shutdown(listening_fd_, SHUT_RDWR);
  accepting_.join();
  ::close(listening_fd_);
  for (const Connection& connection : connections_) ::shutdown(connection.fd, SHUT_RDWR);
  while (!connections_.empty()) remove(connections_.begin());
}

void HttpServer::accept_loop() {
  ::pthread_setname_np(::pthread_self(), "admin");
  while (!is_stopping_) {
    pollfd listening{listening_fd_, POLLIN, 0};
    const bool has_news = ::poll(&listening, 1, connections_.empty() ? -1 : kCleanUpIntervalMs) > 0;
    for (auto connection = connections_.begin(); connection != connections_.end();) {
      const auto checked = connection++;
      if (checked->has_ended) remove(checked);
    }
    if (!has_news || is_stopping_) continue;
    sockaddr_storage peer{};
    socklen_t size = sizeof peer;
    const int fd = ::accept4(listening_fd_, reinterpret_cast<sockaddr*>(&peer), &size, SOCK_NONBLOCK | SOCK_CLOEXEC);
    if (fd >= 0) {
      begin(fd, printed_address(peer));
    } else {
      std::this_thread::sleep_for(kAcceptRetry);  // The process may have no descriptors left.
    }
  }
}

void HttpServer::remove(std::list<Connection>::iterator connection) {
  ::shutdown(connection->fd, SHUT_RDWR);
  if (connection->thread.joinable()) connection->thread.join();
  ::close(connection->fd);
  connections_.erase(connection);
}

// Fewer handlers run than there are connections, so some wait for their peers.  The address with most of them loses the
// one that has waited longest.  This thread must never wait for a handler.
void HttpServer::make_room() {
  while (connections_.size() >= (tenants_ ? kConnectionsWithTenantsMax : kConnectionsMax) && !is_stopping_) {
    std::map<std::string_view, int> waiting;
    for (const Connection& one : connections_) waiting[one.peer] += one.waits_since.load() != kInHandler ? 1 : 0;
    const auto chosen = std::ranges::min_element(connections_, {}, [&waiting](const Connection& one) {
      return std::pair(-waiting[one.peer], one.waits_since.load());
    });
    Time::time_point since = chosen->waits_since;
    if (since != kInHandler && chosen->waits_since.compare_exchange_strong(since, kReplaced))
      remove(chosen);
    else
      std::this_thread::sleep_for(std::chrono::milliseconds(1));
  }
}

void HttpServer::begin(int fd, std::string peer) {
  make_room();
  const int on = 1;
  ::setsockopt(fd, IPPROTO_TCP, TCP_NODELAY, &on, sizeof on);
  Connection& connection = connections_.emplace_back();
  connection.fd = fd;
  connection.peer = std::move(peer);
  connection.waits_since = Time::now();
  try {
    connection.thread = std::thread([this, &connection] {
      serve(connection);
      ::shutdown(connection.fd, SHUT_RDWR);
      connection.has_ended = true;
    });
  } catch (const std::system_error&) {
    remove(std::prev(connections_.end()));
  }
}

bool HttpServer::read_proxy_header(HttpStream& stream, Client& client) {
  std::string named;
  if (stream.read_proxy_header(named, Time::now() + kProxyHeaderTimeMax)) {
    client.is_hidden = named.empty();
    if (!client.is_hidden) client.address = std::move(named);
    return true;
  }
  const std::lock_guard lock(headers_mutex_);
  if (headers_limiter_.admits(system_clock().now())) {
    log_info("Closed a connection from muir.admin.load.balancers that has no header of the PROXY protocol",
             field("client", client.address), field("not_logged_before", headers_limiter_.left_out()));
  }
  return false;
}

void HttpServer::serve(Connection& connection) {
  const auto context = credentials_.get()->tls;
  HttpStream stream(connection.fd, context ? context->new_connection() : nullptr);
  Client client{.address = connection.peer};
  if (is_in(settings_.load_balancers, client.address) && !read_proxy_header(stream, client)) return;
  if ((context && stream.tls() == nullptr) || !stream.shake_hands(Time::now() + kRequestTimeMax)) return;
  if (context && ::SSL_get0_peer_certificate(stream.tls()) != nullptr) {
    if (const auto proved = context->principal_of(stream.tls())) client.principal = proved->to_string();
  }
  std::string bytes;
  while (serve_request(connection, stream, bytes, client)) continue;
}

// Returns whether the connection stays open.
bool HttpServer::serve_request(Connection& connection, HttpStream& stream, std::string& bytes, const Client& client) {
  const auto deadline = Time::now() + kRequestTimeMax;
  HttpRequestParser parser;
  State state = parser.parse(bytes);
  for (bool has_continued = false; state == State::incomplete; state = parser.parse(bytes)) {
    if (!has_continued && parser.expects_continue()) {
      if (!stream.write("HTTP/1.1 100 Continue\r\n\r\n", deadline)) return false;
      has_continued = true;
    }
    if (!stream.read_more(bytes, deadline)) return false;
  }
  ReceivedRequest received = state == State::complete ? parser.take() : ReceivedRequest{};
  received.principal = client.principal;
  received.request.peer = client.address;
  received.is_forwarded = received.is_forwarded || client.is_hidden;
  find_client_address(received, settings_.reverse_proxies);
  const auto login = logins_.begin();
  received.request.login = login.get();
  const auto ends_connection = login->on_end([&connection] { abort_connection(connection.fd); });
  const bool wants_body = received.request.method != "HEAD";
  if (!wants_body) received.request.method = "GET";
  if (connection.waits_since.exchange(kInHandler) == kReplaced) return false;
  HttpResponse response = state == State::complete ? respond(received) : refusal_of(state);
  compress_scrape(received, response);
  connection.waits_since = Time::now();
  const auto sent_by = Time::now() + kResponseTimeMax;
  if (!stream.write(header_of(response, received.keeps_alive), sent_by)) return false;
  if (wants_body && !send_body(stream, response, sent_by)) return false;
  response = {};
  if (!received.keeps_alive) stream.finish(Time::now() + kFinishTimeMax);
  return received.keeps_alive;
}

HttpResponse HttpServer::respond(ReceivedRequest& received) {
  if (auto health = handlers_.health(received.request)) return std::move(*health);
  try {
    if (tenants_)
      if (auto response = tenants_->respond(received, settings_, credentials_.get()->users))
        return std::move(*response);
  } catch (const std::exception& failure) {
    return response_to(failure);
  }
  return respond_to_operator(received);
}

HttpResponse HttpServer::respond_to_operator(ReceivedRequest& received) {
  HttpResponse response{.status = 503, .body = "Too many requests are in progress.\n"};
  if (++running_handlers_ <= kHandlersMax) {
    try {
      auto refusal = admit(received, settings_, credentials_.get()->users);
      if (!refusal) watch_operator(received, settings_, credentials_);
      response = refusal ? std::move(*refusal) : handlers_.others(received.request);
    } catch (const std::exception& failure) {
      response = response_to(failure);
    }
    if (response.status == 401 && !received.authorization.empty()) {
      const std::lock_guard one_at_a_time(wrong_passwords_);
      const auto given = BasicCredentials::parse(received.authorization);
      log_info("Failed authentication", field("listener", "muir.admin.listener"),
               field("client", received.request.peer), claimed_user_field(given ? given->name : ""));
      std::this_thread::sleep_for(kWrongPasswordDelay);
    }
  }
  --running_handlers_;
  return response;
}

}  // namespace muir::server
