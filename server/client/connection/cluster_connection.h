#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "server/client/connection/client_error.h"
#include "server/client/connection/operation_result.h"
#include "server/client/connection/retry_timer.h"
#include "server/transport/message_pair.h"

namespace muir::server {
class BrokerClient;
class Dialer;
}  // namespace muir::server

namespace muir::server::operations {

// A response, with the memory that its views refer to.
template <class Response>
struct Received : Response {
  std::shared_ptr<const void> frame;
};

// As an address: whichever bootstrap server can be reached.
inline constexpr std::string_view kAnyBroker;

// The connections to the brokers of one cluster, Muir's or Apache Kafka's, on which operations run.  Connections are
// opened when they are needed, and again after they were closed.  Calls block; nothing here prints or exits.
// Used on one thread, the one that uses its Dialer.
class ClusterConnection {
 public:
  struct Settings {
    // Limits the wait for each response, and the retries of each step of an operation.  The Dialer has its own limits
    // for connecting and logging in.
    std::chrono::milliseconds timeout{30'000};
    // Called with a description of what an operation is waiting for, possibly many times a second.  May be empty.
    std::function<void(std::string_view)> on_progress;
    // If it is set, call() is about the users and ACLs of this tenant, and fails for other requests.
    std::optional<std::string> tenant = {};
  };

  // `bootstrap_servers`: host:port,...
  ClusterConnection(std::string bootstrap_servers, const Dialer& dialer, Settings settings);
  ClusterConnection(ClusterConnection&&) noexcept;
  ClusterConnection& operator=(ClusterConnection&&) noexcept;
  ~ClusterConnection();

  // Sends `request` to `address`, host:port, in the highest common version up to `version_max`.  Fails with
  // UNSUPPORTED_VERSION if there is none.  The caller checks the error codes in the response.
  template <class Response, class Request>
  OperationResult<Received<Response>> call(std::string_view address, const Request& request,
                                           std::int16_t version_max = Request::kVersions.max) {
    Received<Response> received;
    auto frame = exchange(address, MessagePair(request, static_cast<Response&>(received)), version_max);
    if (!frame) return frame.error();
    received.frame = std::move(*frame);
    return received;
  }

  // Returns the connection to `address`, and opens it if needed.  It is valid until it is disconnected, or until the
  // next use of this address.
  ClientResult<BrokerClient*> broker(std::string_view address);
  void disconnect(std::string_view address);
  void disconnect_all();

  // Opens the missing connections to `addresses` at the same time, so that hanging brokers cost one time-out together.
  // Returns the reason of each failure.
  using ByBroker = std::map<std::int32_t, std::string>;
  ByBroker connect_all(const ByBroker& addresses);

  // Returns the highest common version of an API, or -1.
  OperationResult<std::int16_t> version_of(std::string_view address, wire::ApiKey key);

  // Calls `attempt` until it returns anything but an error that ends when a leader or a coordinator is ready, or until
  // the timeout.  `awaited` completes "Waiting for ...".
  template <class Attempt>
  auto retry(std::string_view awaited, const Attempt& attempt) {
    const RetryTimer timer(timeout());
    for (;;) {
      auto result = attempt();
      if (result || !pause_before_retry(result.error(), timer, awaited)) return result;
    }
  }

  void report_progress(std::string_view text) const;
  std::chrono::milliseconds timeout() const;
  bool is_about_tenant() const;  // Settings::tenant is set.

  // The timeout for a request's own field.  It is shorter than timeout(), so that the broker's error arrives in time.
  std::int32_t broker_timeout_ms() const;

 private:
  struct State;

  OperationResult<std::shared_ptr<const void>> exchange(std::string_view address, MessagePair messages,
                                                        std::int16_t version_max);
  bool pause_before_retry(const OperationError& error, const RetryTimer& timer, std::string_view awaited) const;

  std::unique_ptr<State> state_;
};

}  // namespace muir::server::operations
