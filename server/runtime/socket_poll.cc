#include "server/runtime/socket_poll.h"

#include <algorithm>
#include <array>
#include <limits>

#include <sys/epoll.h>
#include <sys/eventfd.h>
#include <unistd.h>

#include "server/runtime/cpu_account.h"
#include "wire/base/check.h"

namespace muir::server {
namespace {

// Limits the work of one loop turn before its responses are sent.
constexpr int kEventsPerTurn = 128;

// Rounds up, so that a timer is due when its loop wakes up.
int to_timeout(std::optional<Instant::duration> sleep) {
  if (!sleep) return -1;
  const auto ms = std::chrono::ceil<std::chrono::milliseconds>(*sleep).count();
  return static_cast<int>(std::clamp<std::int64_t>(ms, 0, std::numeric_limits<int>::max()));
}

int wait_for_events(int epoll_fd, std::array<epoll_event, kEventsPerTurn>& events, int timeout) {
  const CpuAccount::LoopWait wait;
  return ::epoll_wait(epoll_fd, events.data(), kEventsPerTurn, timeout);
}

}  // namespace

SocketPoll::SocketPoll()
    : epoll_fd_(::epoll_create1(EPOLL_CLOEXEC)), wake_fd_(::eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK)) {
  CHECK(epoll_fd_ >= 0 && wake_fd_ >= 0);  // A process without free descriptors cannot start.
  epoll_event event{};
  event.events = EPOLLIN | EPOLLET;
  CHECK(::epoll_ctl(epoll_fd_, EPOLL_CTL_ADD, wake_fd_, &event) == 0);
}

SocketPoll::~SocketPoll() {
  ::close(wake_fd_);
  ::close(epoll_fd_);
}

// The descriptor is edge-triggered, so each write is an event and nothing has to read it.
void SocketPoll::wake_up() {
  const std::uint64_t one = 1;
  static_cast<void>(!::write(wake_fd_, &one, sizeof one));
}

void SocketPoll::wait(std::optional<Instant::duration> sleep, std::mutex* held) {
  std::array<epoll_event, kEventsPerTurn> events;
  const int timeout = news_.empty() ? to_timeout(sleep) : 0;
  unwatched_.clear();
  if (held != nullptr) held->unlock();
  const int count = wait_for_events(epoll_fd_, events, timeout);
  if (held != nullptr) held->lock();
  for (int i = 0; i < count; ++i) {
    const epoll_event& event = events[static_cast<std::size_t>(i)];
    auto* const socket = static_cast<WatchedSocket*>(event.data.ptr);
    if (socket == nullptr) continue;
    if (const auto gone = unwatched_.find(socket); gone == unwatched_.end()) {
      socket->happened(event.events);
    } else if (gone->second) {  // The event may be of either, so epoll has to report the new one again.
      unwatch(*socket);
      socket->join_poll(*this);
    }
  }
}

// wait() has processed all events, because a resumed coroutine may destroy a socket that has one.
std::size_t SocketPoll::resume_ready() {
  std::size_t woken = 0;
  Sockets news;
  news.swap(news_);
  for (; !news.empty(); ++woken) {
    WatchedSocket& socket = news.front();
    news.pop_front();
    socket.wake();
  }
  return woken;
}

}  // namespace muir::server
