#pragma once

#include <chrono>
#include <memory>
#include <optional>
#include <vector>

#include "server/transport/node_connection.h"
#include "server/transport/node_dialer.h"

namespace muir::server {

// A response, and the memory that its strings and records are views of.
template <class Response>
struct Received {
  ResponseFrame frame;
  Response message;
};

// Sends requests to one node from one shard.  Connects when a request needs it, and again after a failure, with
// increasing pauses between failed attempts.  It never repeats a request: the caller knows whether that is safe.
// It renews a SASL session before that expires.
//
// A firewall may drop all packets of one connection while new connections work.  If the dialer has a `silence_max`,
// a request therefore fails when the node is silent for too long, and an idle connection is checked before a slow
// request uses it.  Each such failure doubles the next limit, so that a slow node still gets to respond.
// Owner: the component that needs the node, on the dialer's shard.
class NodeClient {
 public:
  // `dialer` outlives this object.
  NodeClient(NodeDialer& dialer, NodeAddress address) : dialer_(dialer), address_(std::move(address)) {}
  NodeClient(const NodeClient&) = delete;
  NodeClient& operator=(const NodeClient&) = delete;
  ~NodeClient() { close(); }  // No call may be in progress.

  // As NodeConnection::exchange().  `wait` is how long the request allows the node to wait before it responds.  Without
  // it only `timeout` ends the request, which is right for requests that should not be sent twice.
  Task<NodeResult<ResponseFrame>> exchange(MessagePair messages, std::chrono::milliseconds timeout,
                                           std::optional<std::int16_t> version_max = std::nullopt,
                                           std::optional<std::chrono::milliseconds> wait = std::nullopt);

  // The same with a place for the response.  `request` outlives the call.
  template <class Response, class Request>
  Task<NodeResult<Received<Response>>> call(const Request& request, std::chrono::milliseconds timeout,
                                            std::optional<std::int16_t> version_max = std::nullopt) {
    Received<Response> received;
    auto frame = co_await exchange(MessagePair(request, received.message), timeout, version_max, wait_of(request));
    if (!frame) co_return frame.error();
    received.frame = std::move(*frame);
    co_return std::move(received);
  }

  const NodeAddress& address() const { return address_; }

  // Returns whether a request is in progress.
  bool is_busy() const { return is_connecting_ || (connection_ && !connection_->idle_time()); }

  // Fails the requests in progress.  The next one connects again.
  void disconnect();
  // Fails all requests, also later ones.
  void close();

  // As NodeConnection::extend_while_receiving().
  bool extend_while_receiving(std::chrono::milliseconds timeout) {
    return connection_ && connection_->extend_while_receiving(timeout);
  }

  // Returns how much of the next response has arrived.
  std::size_t arrived_bytes() const { return connection_ ? connection_->arrived_bytes() : 0; }

 private:
  static constexpr std::chrono::milliseconds kPauseMin{20};
  static constexpr std::chrono::milliseconds kPauseMax{500};
  using Connected = NodeResult<std::shared_ptr<NodeConnection>>;

  template <class Request>
  static std::chrono::milliseconds wait_of(const Request& request) {
    if constexpr (requires { request.max_wait_ms; }) return std::chrono::milliseconds{request.max_wait_ms};
    if constexpr (requires { request.timeout_ms; }) return std::chrono::milliseconds{request.timeout_ms};
    return std::chrono::milliseconds{0};
  }

  bool has_just_responded() const;
  bool is_ready(Instant::duration idle_time_max) const;
  Task<Connected> connect(Instant::duration idle_time_max);
  Task<Connected> prepare();
  Task<Connected> dial();

  NodeDialer& dialer_;
  const NodeAddress address_;
  std::shared_ptr<NodeConnection> connection_;  // Null before the first request, and after a failed attempt.
  bool is_connecting_ = false;
  std::vector<Completion<Connected>*> waiting_;  // Requests that arrived during an attempt to connect.
  std::chrono::milliseconds pause_{0};           // Before the next attempt; zero after a success.
  Instant next_attempt_{};
  int timeouts_ = 0;  // Since the last timely response.
  Sleep* pausing_ = nullptr;
  ConnectAttempt attempt_;  // Cancelled by close(), for good.
};

}  // namespace muir::server
