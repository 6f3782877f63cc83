#pragma once

#include <chrono>
#include <cstdint>
#include <string>
#include <vector>

#include <sys/socket.h>

#include "server/runtime/host_resolver.h"
#include "server/runtime/pool.h"
#include "server/runtime/shard.h"
#include "server/transport/node_address.h"
#include "server/transport/transport.h"

// The steps to a TCP connection.
namespace muir::server {

// Returns the addresses of a host, as HostResolver::resolve().  Without a `pool`, blocks for as long as that takes.
Task<ResolvedHost> resolve_host(std::string host, Pool* pool, std::chrono::milliseconds timeout,
                                const bool* is_aborted = nullptr);

// Returns a socket whose connect() is in progress; see connecting_transport().
// Unless `receive_buffer_bytes` is positive, the kernel adapts the size of the buffer.
Result<int> begin_to_connect(sockaddr_storage where, std::uint16_t port, int receive_buffer_bytes = -1);

// Makes the kernel probe a connection that has been quiet for `quiet`, and end it if no probe is acknowledged for as
// long again.  The probes also keep firewalls from dropping the state of an idle connection.
void probe_when_quiet(int fd, std::chrono::milliseconds quiet);

// Makes the kernel end a connection whose peer has not accepted sent bytes for `timeout`.
void limit_retransmissions(int fd, std::chrono::milliseconds timeout);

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

// Returns whether a process may listen at this address: connects, and closes the connection.  Returns false only if
// every current address of the host has refused the connection.  Silence and every other failure count as yes.
Task<bool> may_listen(NodeAddress address, Pool* pool, std::chrono::milliseconds timeout);

}  // namespace muir::server
