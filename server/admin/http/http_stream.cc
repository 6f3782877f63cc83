#include "server/admin/http/http_stream.h"

#include <algorithm>
#include <array>
#include <cerrno>
#include <utility>

#include <openssl/err.h>
#include <openssl/ssl.h>
#include <poll.h>
#include <sys/socket.h>

#include "server/transport/proxy_header.h"

namespace muir::server {
namespace {

constexpr int kPieceBytes = 16 << 10;

}  // namespace

HttpStream::HttpStream(int fd, auth::SslPtr tls) : fd_(fd), tls_(std::move(tls)) {
  if (tls_) ::SSL_set_fd(tls_.get(), fd_);
}

bool HttpStream::wait_for(short event, Deadline deadline) const {
  const auto left = std::chrono::ceil<std::chrono::milliseconds>(deadline - std::chrono::steady_clock::now());
  pollfd watched{fd_, event, 0};
  return left.count() > 0 && ::poll(&watched, 1, static_cast<int>(left.count())) != 0;
}

// Waits until a call that returned `result` can make progress.
bool HttpStream::may_retry(long result, short event, Deadline deadline) const {
  if (!tls_) return result < 0 && (errno == EAGAIN || errno == EINTR) && wait_for(event, deadline);
  const int error = ::SSL_get_error(tls_.get(), static_cast<int>(result));
  ::ERR_clear_error();
  if (error != SSL_ERROR_WANT_READ && error != SSL_ERROR_WANT_WRITE) return false;
  return wait_for(error == SSL_ERROR_WANT_READ ? POLLIN : POLLOUT, deadline);
}

bool HttpStream::read_proxy_header(std::string& peer, Deadline deadline) {
  OwnedBytes bytes(ProxyHeader::kBytesMax);
  for (std::size_t taken = 0; wait_for(POLLIN, deadline);) {
    const long count = ::recv(fd_, bytes.data() + taken, bytes.size() - taken, MSG_PEEK);
    if (count < 0 && (errno == EAGAIN || errno == EINTR)) continue;
    if (count <= 0) break;
    const auto header = parse_proxy_header(ByteView(bytes).first(taken + static_cast<std::size_t>(count)));
    if (!header) break;
    const std::size_t wanted = *header ? (*header)->size - taken : static_cast<std::size_t>(count);
    if (::recv(fd_, bytes.data() + taken, wanted, 0) != static_cast<long>(wanted)) break;
    taken += wanted;
    if (!*header) continue;
    peer = (*header)->client ? (*header)->client->host : "";
    return true;
  }
  return false;
}

bool HttpStream::shake_hands(Deadline deadline) {
  while (tls_) {
    const int result = ::SSL_do_handshake(tls_.get());
    if (result == 1) break;
    if (!may_retry(result, POLLIN, deadline)) return false;
  }
  return true;
}

bool HttpStream::read_more(std::string& bytes, Deadline deadline) {
  std::array<char, kPieceBytes> piece;
  while (std::chrono::steady_clock::now() < deadline) {
    const long count =
        tls_ ? ::SSL_read(tls_.get(), piece.data(), kPieceBytes) : ::recv(fd_, piece.data(), kPieceBytes, 0);
    if (count > 0) {
      bytes.append(piece.data(), static_cast<std::size_t>(count));
      return true;
    }
    if (!may_retry(count, POLLIN, deadline)) break;
  }
  return false;
}

bool HttpStream::write(std::string_view bytes, Deadline deadline) {
  while (!bytes.empty()) {
    const long count =
        tls_ ? ::SSL_write(tls_.get(), bytes.data(), static_cast<int>(std::min<std::size_t>(bytes.size(), kPieceBytes)))
             : ::send(fd_, bytes.data(), bytes.size(), MSG_NOSIGNAL);
    if (count > 0) {
      bytes.remove_prefix(static_cast<std::size_t>(count));
    } else if (!may_retry(count, POLLOUT, deadline)) {
      return false;
    }
  }
  return true;
}

void HttpStream::finish(Deadline deadline) {
  if (tls_) ::SSL_shutdown(tls_.get());
  ::shutdown(fd_, SHUT_WR);
  std::array<char, kPieceBytes> ignored;
  while (wait_for(POLLIN, deadline) && ::recv(fd_, ignored.data(), ignored.size(), 0) > 0) continue;
}

}  // namespace muir::server
