#include "server/net/proxy_header_reader.h"

#include <cerrno>

#include <sys/epoll.h>
#include <sys/socket.h>

namespace muir::server {

// Returns nothing if more bytes are needed.  It peeks first, because the bytes after the header belong to the
// transport.
std::optional<ProxyHeaderReader::Outcome> ProxyHeaderReader::try_read() {
  for (;;) {
    OwnedBytes bytes = received_;
    bytes.resize(ProxyHeader::kBytesMax);
    std::byte* const rest = bytes.data() + received_.size();
    const ssize_t count = ::recv(fd_, rest, bytes.size() - received_.size(), MSG_PEEK);
    if (count < 0 && errno == EAGAIN) return std::nullopt;
    if (count <= 0) return Outcome(std::string(received_.empty() ? "" : "the connection ended within the header"));
    bytes.resize(received_.size() + static_cast<std::size_t>(count));
    auto header = parse_proxy_header(bytes);
    if (!header) return Outcome(header.error());
    const std::size_t own = (*header ? (*header)->size : bytes.size()) - received_.size();
    if (::recv(fd_, rest, own, 0) != static_cast<ssize_t>(own)) return Outcome(std::string("the connection failed"));
    if (*header) return Outcome(std::move(**header));
    received_ = std::move(bytes);
  }
}

// A WatchedSocket closes its descriptor.  So it gets an epoll instance, which is readable whenever the socket is.
Result<> ProxyHeaderReader::watch() {
  const int epoll_fd = ::epoll_create1(EPOLL_CLOEXEC);
  if (epoll_fd < 0) return last_system_error();
  ready_.emplace(shard_.sockets(), epoll_fd);
  epoll_event event{};
  event.events = EPOLLIN;
  if (::epoll_ctl(epoll_fd, EPOLL_CTL_ADD, fd_, &event) != 0) return last_system_error();
  return ok();
}

Task<ProxyHeaderReader::Outcome> ProxyHeaderReader::read(std::chrono::milliseconds timeout) {
  std::optional<Outcome> outcome = try_read();
  if (outcome) co_return std::move(*outcome);
  if (const auto watched = watch(); !watched) co_return "cannot wait for the header: " + watched.error().message();
  shard_.timers().arm(*this, shard_.clock().now() + timeout);
  while (!outcome) {
    SocketWait readable(*ready_, SocketWait::readable);
    const bool is_open = co_await readable;
    if (!is_open) co_return std::string(has_timed_out_ ? "no header within muir.proxy.protocol.timeout.ms" : "");
    ready_->read_all();
    outcome = try_read();
  }
  co_return std::move(*outcome);
}

void ProxyHeaderReader::cancel() {
  if (ready_) ready_->close();
}

void ProxyHeaderReader::fired() {
  has_timed_out_ = true;
  cancel();
}

}  // namespace muir::server
