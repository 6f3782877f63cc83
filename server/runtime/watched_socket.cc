// The functions of socket_poll.h that deal with one socket.
#include <utility>

#include <sys/epoll.h>
#include <sys/socket.h>
#include <unistd.h>

#include "server/runtime/cpu_account.h"
#include "server/runtime/socket_poll.h"
#include "server/runtime/socket_release.h"
#include "wire/base/check.h"

namespace muir::server {
namespace {

constexpr std::uint32_t kEndEvents = EPOLLRDHUP | EPOLLHUP | EPOLLERR;

}  // namespace

bool SocketWait::await_ready() const noexcept { return !socket_.is_open(); }
bool SocketWait::await_resume() const noexcept { return socket_.is_open(); }

void SocketWait::await_suspend(std::coroutine_handle<> awaiter) {
  awaiter_ = awaiter;
  const bool reads = what_ == readable;
  (reads ? socket_.readers_ : socket_.writers_).push_back(*this);
  if (!socket_.is_open() || (reads ? socket_.is_readable() : socket_.is_writable())) socket_.poll_->has_news(socket_);
}

WatchedSocket::WatchedSocket(SocketPoll& poll, int fd) : poll_(&poll), fd_(fd) {
  if (!poll_->watch(*this)) is_readable_ = has_ended_ = true;
}

WatchedSocket::~WatchedSocket() {
  close();
  CHECK(readers_.empty() && writers_.empty());
}

void WatchedSocket::close() {
  if (!is_open()) return;
  poll_->unwatch(*this);
  if (SocketRelease* const release = SocketRelease::current_; release != nullptr && release->fd_ == fd_) {
    release->socket_ = OwnedFd(std::exchange(fd_, -1));
  } else {
    ::shutdown(fd_, SHUT_RDWR);
    ::close(std::exchange(fd_, -1));
  }
  if (!readers_.empty() || !writers_.empty()) poll_->has_news(*this);
}

void WatchedSocket::leave_poll() {
  CHECK(readers_.empty() && writers_.empty());
  poll_->unwatch(*this);
  unlink();
}

// epoll reports the present state of a socket that is added, so no event is lost.
void WatchedSocket::join_poll(SocketPoll& poll) {
  poll_ = &poll;
  if (!poll_->watch(*this)) close();
}

void WatchedSocket::happened(std::uint32_t events) {
  if (events & kEndEvents) has_ended_ = true;
  if (events & (EPOLLIN | kEndEvents)) is_readable_ = true;
  if (events & (EPOLLOUT | EPOLLHUP | EPOLLERR)) is_writable_ = true;
  const bool ends_wait = (is_readable_ && !readers_.empty()) || (is_writable_ && !writers_.empty());
  if (ends_wait) poll_->has_news(*this);
}

// A resumed coroutine may destroy the socket or another wait.  Both remove themselves from their lists.
void WatchedSocket::wake() {
  Waits ending;
  if (is_readable_ || !is_open()) ending.splice(ending.end(), readers_);
  if (is_writable_ || !is_open()) ending.splice(ending.end(), writers_);
  while (!ending.empty()) {
    SocketWait& wait = ending.front();
    ending.pop_front();
    wait.awaiter_.resume();
    CpuAccount::leave();
  }
}

bool SocketPoll::watch(WatchedSocket& socket) {
  epoll_event event{};
  event.events = EPOLLIN | EPOLLOUT | EPOLLRDHUP | EPOLLET;
  event.data.ptr = &socket;
  socket.is_watched_ = true;
  if (const auto gone = unwatched_.find(&socket); gone != unwatched_.end()) gone->second = true;
  return ::epoll_ctl(epoll_fd_, EPOLL_CTL_ADD, socket.fd(), &event) == 0;
}

// Closing the descriptor would not remove it from epoll while a new child process has a copy.
void SocketPoll::unwatch(WatchedSocket& socket) {
  if (!std::exchange(socket.is_watched_, false)) return;
  ::epoll_ctl(epoll_fd_, EPOLL_CTL_DEL, socket.fd(), nullptr);
  unwatched_[&socket] = false;
}

void SocketPoll::has_news(WatchedSocket& socket) {
  if (!socket.is_linked()) news_.push_back(socket);
}

}  // namespace muir::server
