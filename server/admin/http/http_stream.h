#pragma once

#include <chrono>
#include <string>
#include <string_view>

#include "auth/tls/base/openssl_handles.h"

namespace muir::server {

// A connection of the admin listener, with or without TLS.  Its functions block, and return false if the connection has
// ended or the deadline has passed.  Owner: the connection's thread.
class HttpStream {
 public:
  using Deadline = std::chrono::steady_clock::time_point;

  // `fd` is non-blocking and outlives this.  `tls` may be null.
  HttpStream(int fd, auth::SslPtr tls);

  const SSL* tls() const { return tls_.get(); }

  // Reads the header of the PROXY protocol and no byte after it, before shake_hands().  Sets `peer` to the client that
  // it names, or clears it if it names none.
  bool read_proxy_header(std::string& peer, Deadline deadline);
  bool shake_hands(Deadline deadline);
  bool read_more(std::string& bytes, Deadline deadline);
  bool write(std::string_view bytes, Deadline deadline);

  // Ends the connection, and waits for the peer to do the same: closing with unread bytes could destroy the response.
  void finish(Deadline deadline);

 private:
  bool wait_for(short event, Deadline deadline) const;
  bool may_retry(long result, short event, Deadline deadline) const;

  const int fd_;
  const auth::SslPtr tls_;
};

}  // namespace muir::server
