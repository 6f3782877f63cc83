#pragma once

#include <chrono>
#include <string>
#include <utility>

#include "server/client/connection/client_error.h"

namespace muir::server {

// Owns a file descriptor and closes it on destruction.
class Socket {
 public:
  Socket() = default;
  explicit Socket(int fd) : fd_(fd) {}
  Socket(Socket&& other) noexcept : fd_(std::exchange(other.fd_, -1)) {}
  Socket& operator=(Socket&& other) noexcept {
    std::swap(fd_, other.fd_);
    return *this;
  }
  ~Socket();

  int fd() const { return fd_; }

 private:
  int fd_ = -1;
};

// Returns a connected blocking socket without Nagle's delay.  Reads and writes fail after `patience`.  `address` is
// host:port, or [host]:port.
ClientResult<Socket> connect_to(const std::string& address, std::chrono::seconds patience);

// Raises the process's limit of file descriptors to its maximum.  Fails if that is too low for `wanted`.
ClientResult<> allow_descriptors(std::size_t wanted);

}  // namespace muir::server
