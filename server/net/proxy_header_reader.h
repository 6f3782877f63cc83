#pragma once

#include <chrono>
#include <optional>
#include <string>

#include <boost/intrusive/list.hpp>

#include "server/runtime/shard.h"
#include "server/transport/proxy_header.h"

namespace muir::server {

// Reads the header of the PROXY protocol from a new connection, and no byte after it.  The socket stays the caller's,
// which gives it to another shard afterwards.  Owner: the NetServer, on the shard that accepts.
class ProxyHeaderReader final : public boost::intrusive::list_base_hook<>, private Timer {
 public:
  // The error is a reason for the log.  It is empty if there is nothing to log: the peer has closed the connection
  // without a byte, as health checks do, or cancel() was called.
  using Outcome = BasicResult<ProxyHeader, std::string>;

  // `fd` is a non-blocking socket.
  ProxyHeaderReader(Shard& shard, int fd) : shard_(shard), fd_(fd) {}

  // Call it once.
  Task<Outcome> read(std::chrono::milliseconds timeout);

  // Makes read() fail soon.
  void cancel();

 private:
  std::optional<Outcome> try_read();
  Result<> watch();
  void fired() override;

  Shard& shard_;
  const int fd_;
  OwnedBytes received_;                 // The beginning of the header.
  std::optional<WatchedSocket> ready_;  // Set only if the header has not arrived with the connection.
  bool has_timed_out_ = false;
};

}  // namespace muir::server
