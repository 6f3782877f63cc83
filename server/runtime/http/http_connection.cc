#include "server/runtime/http/http_connection.h"

#include <algorithm>
#include <array>
#include <cstdint>
#include <cstring>
#include <future>
#include <optional>
#include <system_error>
#include <thread>
#include <utility>
#include <vector>

// One thread runs the event loop: it needs no memory fences, which ThreadSanitizer does not understand.
#define BOOST_ASIO_DISABLE_FENCED_BLOCK
#include <boost/asio/io_context.hpp>
#include <boost/asio/ip/tcp.hpp>
#include <boost/asio/ssl/context.hpp>
#include <boost/asio/ssl/host_name_verification.hpp>
#include <boost/asio/ssl/stream.hpp>
#include <fmt/format.h>
#include <openssl/x509_vfy.h>

#include "server/runtime/host_lookup.h"

namespace muir::server {
namespace {

namespace asio = boost::asio;
using asio::ip::tcp;
using boost::system::error_code;
using Deadline = std::chrono::steady_clock::time_point;
using TlsStream = asio::ssl::stream<tcp::socket>;

template <class T>
using OrReason = BasicResult<T, std::string>;

constexpr std::size_t kReadBytes = 16 * 1024;

// Calls `wait` with times up to `deadline` until it returns true.  Returns false after the deadline or a stop request.
template <class Wait>
bool wait_unless_stopped(Deadline deadline, const std::stop_token& stop, Wait wait) {
  constexpr std::chrono::milliseconds kStopPoll{100};
  for (;;) {
    const Deadline until = std::min<Deadline>(deadline, std::chrono::steady_clock::now() + kStopPoll);
    if (wait(until)) return true;
    if (until == deadline || stop.stop_requested()) return false;
  }
}

struct Server {
  std::string host;
  std::uint16_t port = 0;
  bool is_tls = false;

  explicit Server(const boost::urls::url& url)
      : host(url.host_address()), port(url.port_number()), is_tls(url.scheme_id() == boost::urls::scheme::https) {
    if (port == 0) port = is_tls ? 443 : 80;
  }
};

// The C library cannot cancel a look-up.  It runs on a thread of its own, which ends by itself after a time-out.
OrReason<std::vector<tcp::endpoint>> resolve_until(const Server& server, Deadline deadline,
                                                   const std::stop_token& stop) {
  const auto promise = std::make_shared<std::promise<std::vector<sockaddr_storage>>>();
  auto found = promise->get_future();
  try {
    std::thread([promise, host = server.host] { promise->set_value(addresses_of(host)); }).detach();
  } catch (const std::system_error& error) {
    return fmt::format("the host name cannot be resolved: no thread: {}", error.what());
  }
  const auto is_found = [&](Deadline until) { return found.wait_until(until) == std::future_status::ready; };
  if (!wait_unless_stopped(deadline, stop, is_found))
    return std::string("the host name cannot be resolved: no response in time");
  std::vector<tcp::endpoint> endpoints;
  for (const sockaddr_storage& address : found.get()) {
    tcp::endpoint& endpoint = endpoints.emplace_back();
    endpoint.resize(address.ss_family == AF_INET6 ? sizeof(sockaddr_in6) : sizeof(sockaddr_in));
    std::memcpy(endpoint.data(), &address, endpoint.size());
    endpoint.port(server.port);
  }
  if (endpoints.empty()) return fmt::format("the host name {} cannot be resolved", server.host);
  return endpoints;
}

// A stream copies these settings when it is made: later changes of the context do not reach it.
asio::ssl::context verifying_context() {
  asio::ssl::context context(asio::ssl::context::tls_client);
  context.set_verify_mode(asio::ssl::verify_peer);
  SSL_CTX_set_min_proto_version(context.native_handle(), TLS1_2_VERSION);
  return context;
}

class AsioConnection final : public HttpConnection {
 public:
  AsioConnection(Server server, const HttpCall& call) : server_(std::move(server)), call_(call) {}

  OrReason<void> open() {
    const Deadline until = deadline_after(call_.connect_timeout);
    const auto endpoints = resolve_until(server_, until, call_.stop);
    if (!endpoints) return endpoints.error();
    if (const auto connected = connect(*endpoints, until); !connected) return connected.error();
    return server_.is_tls ? handshake() : OrReason<void>();
  }

  Result<> write(std::string_view bytes) override {
    while (!bytes.empty()) {
      const auto buffer = asio::buffer(bytes.data(), bytes.size());
      const Done done = complete(call_.deadline, [&](const Handler& handler) {
        if (server_.is_tls) return stream_.async_write_some(buffer, handler);
        socket_.async_write_some(buffer, handler);
      });
      if (done.error) return done.error;
      bytes.remove_prefix(done.count);
    }
    return ok();
  }

  Result<std::size_t> read_some(std::string& received) override {
    std::array<char, kReadBytes> bytes{};
    const Done done = complete(deadline_after(call_.read_timeout), [&](const Handler& handler) {
      if (server_.is_tls) return stream_.async_read_some(asio::buffer(bytes), handler);
      socket_.async_read_some(asio::buffer(bytes), handler);
    });
    received.append(bytes.data(), done.count);
    // Servers that mark the end of a body by closing the connection often do so without the alert of TLS.
    const bool has_ended = done.error == asio::error::eof || done.error == asio::ssl::error::stream_truncated;
    if (done.error && !has_ended) return done.error;
    return done.count;
  }

 private:
  struct Done {
    error_code error;
    std::size_t count = 0;  // The number of bytes that were read or written.
  };

  // One type for all operations: Asio's are long to compile for each.
  struct Handler {
    std::optional<Done>* result;
    void operator()(error_code error, std::size_t count = 0) const { *result = Done{error, count}; }
  };

  Deadline deadline_after(std::chrono::milliseconds timeout) const {
    if (timeout.count() <= 0) return call_.deadline;
    return std::min<Deadline>(call_.deadline, std::chrono::steady_clock::now() + timeout);
  }

  // Starts an operation with a completion handler and blocks until it has completed, or `until`.
  template <class Start>
  Done complete(Deadline until, Start start) {
    std::optional<Done> result;
    start(Handler{&result});
    context_.restart();
    const auto has_completed = [&](Deadline time) {
      context_.run_until(time);
      return result.has_value();
    };
    if (wait_unless_stopped(until, call_.stop, has_completed)) return *result;
    close();  // Ends the operation.
    context_.restart();
    context_.run();
    return {asio::error::timed_out};
  }

  void close() {
    error_code ignored;
    socket_.close(ignored);
  }

  // Tries the addresses in order.  Each attempt gets an equal part of the remaining time, so that an address that drops
  // packets does not use up all of it.
  OrReason<void> connect(const std::vector<tcp::endpoint>& endpoints, Deadline until) {
    error_code error = asio::error::host_not_found;
    for (std::size_t i = 0; i < endpoints.size() && error; ++i) {
      close();  // Closes the socket of the previous attempt: the next address may be of another family.
      const auto now = std::chrono::steady_clock::now();
      const auto part = (until - now) / static_cast<std::int64_t>(endpoints.size() - i);
      error = complete(now + part, [&](const Handler& handler) { socket_.async_connect(endpoints[i], handler); }).error;
    }
    if (error) return http_failure(fmt::format("cannot connect to {}:{}", server_.host, server_.port), error);
    return {};
  }

  OrReason<void> load_authorities() {
    error_code error;
    if (!call_.trusted_pem.empty()) {
      tls_.add_certificate_authority(asio::buffer(call_.trusted_pem), error);
      if (error) return std::string("the trusted certificates are not in PEM");
      // As in a trust store of Java, each certificate is trusted, whether or not it is a root.
      X509_VERIFY_PARAM_set_flags(SSL_get0_param(stream_.native_handle()), X509_V_FLAG_PARTIAL_CHAIN);
    } else if (call_.ca_file.empty()) {
      tls_.set_default_verify_paths(error);
      if (error) return http_failure("the system's certificates cannot be read", error);
    } else {
      tls_.load_verify_file(call_.ca_file, error);
      if (error) return fmt::format("{} is not a readable file of PEM certificates", call_.ca_file);
    }
    return {};
  }

  OrReason<void> handshake() {
    if (const auto loaded = load_authorities(); !loaded) return loaded.error();
    if (call_.checks_host_name) stream_.set_verify_callback(asio::ssl::host_name_verification(server_.host));
    error_code error;
    asio::ip::make_address(server_.host, error);
    if (error) SSL_set_tlsext_host_name(stream_.native_handle(), server_.host.c_str());  // Names only (RFC 6066).
    error = complete(deadline_after(call_.read_timeout), [&](const Handler& handler) {
              stream_.async_handshake(TlsStream::client, handler);
            }).error;
    if (!error) return {};
    const long verdict = SSL_get_verify_result(stream_.native_handle());
    if (verdict == X509_V_OK) return http_failure("the TLS handshake failed", error);
    return fmt::format("the certificate of {} is not trusted: {}", server_.host,
                       X509_verify_cert_error_string(verdict));
  }

  const Server server_;
  const HttpCall& call_;
  asio::io_context context_{1};
  asio::ssl::context tls_ = verifying_context();
  TlsStream stream_{context_, tls_};
  tcp::socket& socket_ = stream_.next_layer();
};

}  // namespace

std::string http_failure(std::string_view step, const Error& error) {
  if (error == asio::error::timed_out) return fmt::format("{}: no response in time", step);
  return fmt::format("{}: {}", step, error.message());
}

OrReason<std::unique_ptr<HttpConnection>> HttpConnection::open(const boost::urls::url& url, const HttpCall& call) {
  try {
    auto connection = std::make_unique<AsioConnection>(Server(url), call);
    if (const auto opened = connection->open(); !opened) return opened.error();
    return std::unique_ptr<HttpConnection>(std::move(connection));
  } catch (const boost::system::system_error& error) {  // Asio has no descriptor for its event loop.
    return fmt::format("no connection can be made: {}", error.what());
  }
}

}  // namespace muir::server
