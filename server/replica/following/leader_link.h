#pragma once

#include <chrono>
#include <functional>
#include <memory>
#include <optional>

#include "server/transport/node_client.h"
#include "wire/base/task_group.h"

namespace muir::server {

// The connection of a follower to one leader, for one request at a time.
//
// The protocol has no other way to end a request than to close its connection.  New connections can fail while an open
// one works, so that is done only after the leader has responded on a new one, which then takes its place.  A response
// may take any time as long as its bytes keep arriving.
// Owner: a LeaderFetcher.
class LeaderLink final : private Timer {
 public:
  struct Settings {
    std::chrono::milliseconds
        patience{};                       // A response is overdue after this silence, beyond the wait that it may take.
    std::chrono::milliseconds timeout{};  // After this silence the request fails, also without a new connection.
  };
  // Returns where the leader listens now, or nothing if that is unknown.
  using AddressOf = std::function<std::optional<NodeAddress>()>;

  // `dialer` outlives this object.
  LeaderLink(NodeDialer& dialer, AddressOf address_of, Settings settings)
      : dialer_(dialer), address_of_(std::move(address_of)), settings_(settings), patience_(settings.patience) {}

  // As NodeClient::call().  `wait` is how long the request allows the leader to wait.
  template <class Response, class Request>
  Task<NodeResult<Received<Response>>> call(const Request& request, std::chrono::milliseconds wait) {
    Received<Response> received;
    auto frame = co_await exchange(MessagePair(request, received.message), wait);
    if (!frame) co_return frame.error();
    received.frame = std::move(*frame);
    co_return std::move(received);
  }

  // Ends the request in progress soon, if its response does not begin meanwhile and a new connection works.
  void interrupt();

  // Returns whether the last request failed because a new connection took over.  It can be repeated at once.
  bool was_replaced() const { return was_replaced_; }

  // Fails all requests, also later ones.
  void close();
  // Returns when no connection is being tried any more.  Must be awaited after close().
  Task<void> drain() { return probes_.close(); }

 private:
  Task<NodeResult<ResponseFrame>> exchange(MessagePair messages, std::chrono::milliseconds wait);
  void fired() override;
  bool notice_progress(Instant now);
  void adapt_patience(Instant now);
  void begin_probe(Instant now);
  void end_probe();
  Task<void> probe(std::shared_ptr<NodeClient> spare);
  Instant now() const { return dialer_.shard().clock().now(); }

  NodeDialer& dialer_;
  const AddressOf address_of_;
  const Settings settings_;
  std::chrono::milliseconds patience_;  // Longer than the setting while the leader is slow.
  std::shared_ptr<NodeClient> client_;  // Null before the first request, and after a time-out.
  std::shared_ptr<NodeClient> spare_;   // The new connection, while it is being tried.
  TaskGroup probes_;
  Instant next_probe_{};
  bool is_closed_ = false;

  // Of the request in progress, or the last one:
  Instant heard_at_{};  // When it began, or when bytes of its response were last noticed.
  Instant due_at_{};    // From then on, silence is the fault of the leader or the network.
  std::size_t arrived_bytes_ = 0;
  bool is_interrupted_ = false;
  bool was_replaced_ = false;
};

}  // namespace muir::server
