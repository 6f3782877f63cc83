#pragma once

#include <cstdint>
#include <string>

#include "server/config/keys/endpoint.h"
#include "server/runtime/socket_poll.h"
#include "server/transport/transport.h"
#include "wire/base/owned_fd.h"
#include "wire/base/result.h"
#include "wire/base/task.h"

namespace muir::server {

// A socket that listens for client connections.  Owner: the NetServer, on the shard that accepts.
class ListeningSocket {
 public:
  struct Options {
    std::int32_t backlog = 50;               // socket.listen.backlog.size
    std::int32_t receive_buffer_bytes = -1;  // socket.receive.buffer.bytes; -1: the system's default.
  };

  // Returns a bound socket, which refuses connections until listen().  Binds as Java does: without a host, or with
  // `0.0.0.0` or `[::]`, to all interfaces, with IPv4 and IPv6; with IPv4 only if the kernel has no IPv6.  If a name
  // has several addresses, it uses the first IPv4 address.  Blocks while it resolves a name.  Fails with host_unknown,
  // or with the system's error, such as address in use.
  static Result<OwnedFd> bind(const Endpoint& endpoint);

  // Lets connections wait in the queue of a bound socket, or applies the options to one that listens already.  Fails
  // with address in use if another process has begun to listen there since bind().
  static Result<int> listen(OwnedFd socket, const Options& options);

  // Does bind() and listen().
  static Result<int> open(const Endpoint& endpoint, const Options& options);

  // Takes ownership of a descriptor that listen() or open() returned.
  ListeningSocket(SocketPoll& poll, int fd) : socket_(poll, fd) {}

  struct Accepted {
    int fd = -1;
    PeerAddress peer;
  };
  // Returns the next connection, as a non-blocking socket.  Fails with closed_by_us, or if the system has no
  // descriptors or memory left.
  Task<Result<Accepted>> accept();

  // Returns the port of the socket.  The system chooses it if the endpoint's port is 0.
  static Result<std::uint16_t> port_of(int fd);

  void close() { socket_.close(); }

  // Ends accept() as close() does, and returns the socket, in whose queue new connections wait.
  OwnedFd release();

 private:
  Result<Accepted> try_accept();

  WatchedSocket socket_;
};

}  // namespace muir::server
