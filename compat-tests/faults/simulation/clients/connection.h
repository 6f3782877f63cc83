#pragma once

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>

#include "compat-tests/faults/simulation/system/random.h"
#include "server/transport/message_pair.h"
#include "server/transport/node_address.h"
#include "wire/base/bytes.h"
#include "wire/base/owned_fd.h"

namespace muir::simulation {

using namespace std::chrono_literals;

// The credentials of SASL/PLAIN.
struct Login {
  std::string user;
  std::string password;
};

// A blocking connection of a client to one listener.  It connects at the first request and after each failure.
// Owner: one thread.
class Connection {
 public:
  explicit Connection(server::NodeAddress address, std::optional<Login> login = std::nullopt)
      : address_(std::move(address)), login_(std::move(login)) {}

  // Returns the response, or nothing if the connection failed or `timeout` passed.  The request may then still be
  // executed, also much later.  Views in the response are valid until the next call.
  template <class Response, class Request>
  std::optional<Response> call(const Request& request, std::int16_t version, Duration timeout = 3s) {
    std::optional<Response> response(std::in_place);
    if (!exchange(server::MessagePair(request, *response), version, timeout)) response.reset();
    return response;
  }

  const server::NodeAddress& address() const { return address_; }
  int descriptor() const { return socket_.get(); }  // Negative while it is not connected.
  void close() { socket_ = OwnedFd(); }

 private:
  using Deadline = std::chrono::steady_clock::time_point;

  bool exchange(const server::MessagePair& messages, std::int16_t version, Duration timeout);
  bool connect(Deadline deadline);
  bool authenticate(Deadline deadline);
  bool round_trip(const server::MessagePair& messages, std::int16_t version, Deadline deadline, OwnedBytes& frame);
  void decode_frame(const server::MessagePair& messages, std::int16_t version, ByteView frame) const;
  bool send_all(ByteView bytes, Deadline deadline) const;
  bool receive_all(MutableByteView bytes, Deadline deadline) const;
  bool wait_for(short events, Deadline deadline) const;

  server::NodeAddress address_;
  std::optional<Login> login_;
  OwnedFd socket_;
  OwnedBytes received_;
  std::int32_t correlation_id_ = 0;
};

}  // namespace muir::simulation
