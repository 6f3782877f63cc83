#pragma once

#include <chrono>
#include <cstdint>
#include <string>
#include <vector>

#include <sys/socket.h>

#include "server/runtime/pool.h"
#include "server/runtime/shard.h"
#include "server/transport/node_address.h"
#include "server/transport/transport.h"

// The steps to a TCP connection.
namespace muir::server {

// Returns the addresses of a host, on `pool` if it is not null and the host has to be looked up.
Task<std::vector<sockaddr_storage>> resolve_host(std::string host, Pool* pool);

// Returns a socket whose connect() is in progress; see connecting_transport().
// Unless `receive_buffer_bytes` is positive, the kernel adapts the size of the buffer.
Result<int> begin_to_connect(sockaddr_storage where, std::uint16_t port, int receive_buffer_bytes = -1);

// Closes a transport whose peer does not respond.
class SetupDeadline final : public Timer {
 public:
  SetupDeadline(Shard& shard, Transport& transport, std::chrono::milliseconds timeout) : transport_(transport) {
    shard.timers().arm(*this, shard.clock().now() + timeout);
  }
  bool has_passed() const { return has_passed_; }

 private:
  void fired() override {
    has_passed_ = true;
    transport_.close();
  }

  Transport& transport_;
  bool has_passed_ = false;
};

// Whether somebody listens at an address of this node: connects, and closes the connection.  Returns false only if
// the system there has refused the connection.  Silence and every other failure count as yes.
Task<bool> may_listen(NodeAddress address, Pool* pool, std::chrono::milliseconds timeout);

}  // namespace muir::server
