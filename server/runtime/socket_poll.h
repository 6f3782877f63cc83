#pragma once

#include <coroutine>
#include <cstddef>
#include <cstdint>
#include <map>
#include <mutex>
#include <optional>

#include <boost/intrusive/list.hpp>

#include "wire/base/clock.h"

namespace muir::server {

class SocketPoll;
class WatchedSocket;

// `co_await SocketWait(socket, SocketWait::readable)` returns true when the socket is readable (writable), always in a
// later loop turn, and false if it was closed.  Several coroutines may wait for one socket.  The socket outlives their
// waits.
class SocketWait : public boost::intrusive::list_base_hook<boost::intrusive::link_mode<boost::intrusive::auto_unlink>> {
 public:
  enum What { readable, writable };
  SocketWait(WatchedSocket& socket, What what) : socket_(socket), what_(what) {}

  bool await_ready() const noexcept;
  void await_suspend(std::coroutine_handle<> awaiter);
  bool await_resume() const noexcept;

 private:
  friend class WatchedSocket;
  WatchedSocket& socket_;
  const What what_;
  std::coroutine_handle<> awaiter_;
};

// A non-blocking socket and its readiness.  It is registered with epoll once, edge-triggered, so that a request needs
// no system calls except those that transfer its bytes.  In return, the code that reads (writes) must call read_all()
// (filled()) when the system had no more bytes (accepted no more), and check is_readable() (is_writable()) before the
// next attempt.
// Owner: a transport or listener, on the SocketPoll's shard.
class WatchedSocket
    : public boost::intrusive::list_base_hook<boost::intrusive::link_mode<boost::intrusive::auto_unlink>> {
 public:
  // Takes ownership of `fd`.  A descriptor that epoll does not support counts as readable; its first read returns the
  // error.
  WatchedSocket(SocketPoll& poll, int fd);
  WatchedSocket(const WatchedSocket&) = delete;
  WatchedSocket& operator=(const WatchedSocket&) = delete;
  ~WatchedSocket();  // No coroutine may be waiting.

  int fd() const { return fd_; }
  bool is_open() const { return fd_ >= 0; }

  // Returns whether a read may return something: bytes, the end, or an error.
  bool is_readable() const { return is_readable_; }
  bool is_writable() const { return is_writable_; }

  // Call it when a read returned less than it had room for, or nothing.  Bytes that arrive later make the socket
  // readable again.  If the peer has closed its side, the socket stays readable, so that the end can be read.
  void read_all() { is_readable_ = has_ended_; }
  // Call it when a write accepted less than it was given.
  void filled() { is_writable_ = false; }

  // Closes the socket.  Every wait ends in a later loop turn.
  void close();

  // Move an open socket to another shard: leave_poll() on the old one, then join_poll() on the new one.  No coroutine
  // may be waiting.  join_poll() closes the socket if the system cannot watch it.
  void leave_poll();
  void join_poll(SocketPoll& poll);

 private:
  friend class SocketPoll;
  friend class SocketWait;
  using Waits = boost::intrusive::list<SocketWait, boost::intrusive::constant_time_size<false>>;

  void happened(std::uint32_t events);
  void wake();

  SocketPoll* poll_;
  int fd_;
  bool is_watched_ = false;
  bool is_readable_ = false;
  bool is_writable_ = true;
  bool has_ended_ = false;  // The peer has closed its side, or the connection has failed.
  Waits readers_;
  Waits writers_;
};

// Waits for the events of one shard's loop: all its sockets, a deadline, and wake-ups by other threads.
// Owner: the shard; used only on its thread, except wake_up().
class SocketPoll {
 public:
  SocketPoll();
  SocketPoll(const SocketPoll&) = delete;
  SocketPoll& operator=(const SocketPoll&) = delete;
  ~SocketPoll();  // No socket may be left.

  // Sleeps until a socket that a coroutine waits for is ready, until `sleep` has passed, or until another thread calls
  // wake_up(); without `sleep` there is no time limit.  `held` is unlocked meanwhile, and another thread that locks it
  // may use and close the sockets.
  void wait(std::optional<Instant::duration> sleep, std::mutex* held = nullptr);
  bool has_ready() const { return !news_.empty(); }

  // Resumes the coroutines whose sockets have become ready.  Returns how many sockets were ready.
  std::size_t resume_ready();

  std::size_t take_turn(std::optional<Instant::duration> sleep) {
    wait(sleep);
    return resume_ready();
  }

  // Makes the current or next wait() return soon.  May be called from any thread.
  void wake_up();

 private:
  friend class SocketWait;
  friend class WatchedSocket;
  using Sockets = boost::intrusive::list<WatchedSocket, boost::intrusive::constant_time_size<false>>;

  bool watch(WatchedSocket& socket);
  void unwatch(WatchedSocket& socket);
  void has_news(WatchedSocket& socket);

  int epoll_fd_;
  int wake_fd_;
  Sockets news_;  // Sockets with a wait that can end.
  // A wait in progress may have events for these sockets.  The value says whether a new one has the same address.
  std::map<const WatchedSocket*, bool> unwatched_;
};

}  // namespace muir::server
