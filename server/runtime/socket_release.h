#pragma once

#include <utility>

#include "wire/base/owned_fd.h"

namespace muir::server {

// Takes a socket from the transport or listener that owns it.  While this object exists, WatchedSocket::close() of `fd`
// on this thread ends the waits as usual, but leaves the socket open and connected.
// Owner: a function that does not suspend.  A thread has one at a time.
class SocketRelease {
 public:
  explicit SocketRelease(int fd) : fd_(fd) { current_ = this; }
  SocketRelease(const SocketRelease&) = delete;
  SocketRelease& operator=(const SocketRelease&) = delete;
  ~SocketRelease() { current_ = nullptr; }

  // Returns the socket, or none if it was not closed since the constructor.
  OwnedFd take() { return std::move(socket_); }

 private:
  friend class WatchedSocket;

  const int fd_;
  OwnedFd socket_;
  static inline thread_local SocketRelease* current_ = nullptr;
};

}  // namespace muir::server
