#pragma once

#include <chrono>
#include <cstdint>
#include <memory>
#include <span>
#include <string>

#include <sys/uio.h>

#include "auth/acl/principal.h"
#include "server/runtime/shard.h"
#include "wire/base/bytes.h"
#include "wire/base/result.h"
#include "wire/base/task.h"

namespace muir::auth {
class TlsCredentials;
}

namespace muir::server {

struct TlsWorkbench;

// Reads and writes the plain bytes of one connection, over TCP or TLS (tls_transport.h).
// The try_* functions never wait: they transfer what is possible now.  Owner: a Connection or a NodeConnection, on its
// shard.
class Transport {
 public:
  virtual ~Transport() = default;

  // Waits until the connection is established, runs the handshake, if there is one, and returns the principal that the
  // peer has proved by it.  Call it once, before all other functions.
  virtual Task<Result<auth::Principal>> handshake() { co_return auth::Principal{}; }

  // A TLS server may call these two before handshake().  The first returns when server_name() is known.  The second may
  // follow, and replaces the certificates of the listener (auth::TlsCredentials::install).
  virtual Task<Result<>> read_client_hello() { co_return ok(); }
  virtual void use_credentials(const std::shared_ptr<const auth::TlsCredentials>& /*credentials*/, bool /*is_login*/) {}

  // Returns the CPU time of a server's handshake.
  virtual std::chrono::nanoseconds handshake_time() const { return {}; }

  // Returns whether the handshake has verified a certificate of the peer.
  virtual bool has_peer_certificate() const { return false; }

  // Returns details about why the handshake or the connection failed, for the log; may be empty.
  virtual std::string failure() const { return {}; }

  // Returns the host name that the client has asked for in its TLS handshake (SNI), in lower case; may be empty.
  virtual std::string server_name() const { return {}; }

  // Returns how many bytes were read, more than 0.  Fails with NetErrc::would_block if there are none, and with
  // NetErrc::closed_by_peer at the end.
  virtual Result<std::size_t> try_read(MutableByteView into) = 0;

  // Returns about how many bytes have arrived and are not read yet; 0 if that is unknown.
  virtual std::size_t available() const { return 0; }

  // While it is set, only full packets are sent (TCP_CORK).  Resetting it sends the rest.
  virtual void set_corked(bool /*is_corked*/) {}

  // Returns how many bytes were written.  Fails with NetErrc::would_block if none can be.
  virtual Result<std::size_t> try_write(std::span<const iovec> pieces) = 0;

  // Sends bytes of the open file `fd` from `position`, and returns how many.  Fails with NetErrc::would_block if none
  // can be sent, and with NetErrc::file_ended if the file is shorter than `position` + `size`.
  virtual Result<std::size_t> try_send_file(int fd, std::int64_t position, std::size_t size) = 0;

  // Wait until the transport is ready.  Fail if the transport is closed during the wait.
  virtual Task<Result<>> wait_readable() = 0;
  virtual Task<Result<>> wait_writable() = 0;

  // Returns whether the peer has closed its side and no received byte is left to read.
  virtual bool is_closed_by_peer() = 0;

  // Tells the peer that no more bytes follow.  Reading is still possible.
  virtual void end_sending() {}

  // Closes the connection and ends every wait.  Later calls fail.
  virtual void close() = 0;

  // Move an open connection to another shard: leave_shard() on the old one, then join_shard() on the new one, which
  // owns `bench`.  No wait may be in progress, and no other function is called in between.
  virtual void leave_shard() {}
  virtual void join_shard(Shard& /*shard*/, TlsWorkbench& /*bench*/) {}

  // Returns the socket, or -1 if there is none, so that an event loop of its own can watch it.
  virtual int fd() const { return -1; }
};

// Returns a plain TCP transport for a connected socket.  Takes ownership of the socket, makes it non-blocking and uses
// it on the calling shard.
std::unique_ptr<Transport> plain_transport(Shard& shard, int connected_fd);

// Does the same with a socket whose connect() is in progress.  Its handshake() fails with the system's error if the
// peer cannot be reached.
std::unique_ptr<Transport> connecting_transport(Shard& shard, int connecting_fd);

// The address of the peer.
struct PeerAddress {
  std::string host;
  std::uint16_t port = 0;
};

}  // namespace muir::server
