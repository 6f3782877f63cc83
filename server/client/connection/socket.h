#pragma once

#include <chrono>
#include <string>

#include "server/client/connection/client_error.h"
#include "wire/base/owned_fd.h"

namespace muir::server {

// Returns a connected blocking socket without Nagle's delay.  Reads and writes fail after `patience`.  `address` is
// host:port, or [host]:port.
ClientResult<OwnedFd> connect_to(const std::string& address, std::chrono::seconds patience);

// Raises the process's limit of file descriptors to its maximum.  Fails if that is too low for `wanted`.
ClientResult<> allow_descriptors(std::size_t wanted);

}  // namespace muir::server
