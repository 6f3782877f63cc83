#pragma once

#include <chrono>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>

#include "server/client/connection/client_error.h"
#include "server/client/connection/dialer.h"
#include "server/transport/node_connection.h"

namespace muir::server {

// Returns host:port, with an IPv6 address in brackets.
std::string format_address(std::string_view host, std::int32_t port);

// A connection to a broker with one request at a time.  Its calls block.
class BrokerClient {
 public:
  static constexpr std::chrono::seconds kTimeout{60};  // For the response to call().

  // Connects, requests the broker's API versions, and logs in.  `address` is host:port.
  static ClientResult<BrokerClient> connect(const std::string& address, const Dialer& dialer = {});

  // Does the same inside of Dialer::wait_for().  The dialer has no detour, and outlives the task.
  static Task<ClientResult<BrokerClient>> open(std::string address, const Dialer& dialer);

  // Connects to the first broker of `bootstrap_servers` that can be reached: host:port,..., the format of
  // Kafka's clients.
  static ClientResult<BrokerClient> connect_to_any(const std::string& bootstrap_servers, const Dialer& dialer);

  const ApiVersionTable& versions() const { return connection_->versions(); }
  const std::string& address() const { return address_; }
  std::string describe_unserved(MessagePair messages) const;  // For a request that versions() lacks.
  const Dialer& dialer() const { return dialer_; }
  bool is_open() const { return connection_->is_open(); }

  // Returns the connection for non-blocking use; the dialer must outlive it.  This client must not be used afterwards.
  std::unique_ptr<Transport> release() && { return connection_->release(); }

  // Sends `request` in the highest common version, up to `version_max`, and reads its response, whose views are valid
  // until the next call.
  template <class Response, class Request>
  ClientResult<Response> call(const Request& request, std::int16_t version_max = Request::kVersions.max) {
    Response response;
    auto frame = exchange(MessagePair(request, response), kTimeout, version_max);
    if (!frame) return frame.error();
    frame_ = std::move(*frame);
    return response;
  }

  // Does the same within `timeout`.  Returns the memory that the views of the response refer to.
  ClientResult<ResponseFrame> exchange(MessagePair messages, std::chrono::milliseconds timeout,
                                       std::int16_t version_max);

  // Returns whether the broker is known not to be Muir, so that it must not get private calls.  Asks it once.
  ClientResult<bool> is_apache_kafka(std::chrono::milliseconds timeout = kTimeout);

 private:
  BrokerClient(std::string address, Dialer dialer, std::shared_ptr<NodeConnection> connection)
      : address_(std::move(address)), dialer_(std::move(dialer)), connection_(std::move(connection)) {}

  static ClientResult<BrokerClient> connect_by_detour(const std::string& address, const Dialer& dialer);

  std::string address_;
  Dialer dialer_;  // Destroyed after the connection, which uses its event loop.
  std::shared_ptr<NodeConnection> connection_;
  ResponseFrame frame_;  // The frame of the last response.
  std::optional<bool> is_apache_kafka_;
};

}  // namespace muir::server
