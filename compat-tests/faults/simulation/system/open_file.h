#pragma once

#include <cerrno>
#include <cstdint>
#include <memory>
#include <span>
#include <string_view>
#include <vector>

#include <sys/epoll.h>

#include "compat-tests/faults/simulation/system/thread.h"

namespace muir::simulation {

// The result of a system call: a count, or the negative number of an error.
using Outcome = std::int64_t;

class Epoll;

// The object behind a descriptor.
class OpenFile {
 public:
  virtual ~OpenFile() = default;

  virtual Outcome read(std::span<char> /*into*/) { return -EINVAL; }
  virtual Outcome write(std::string_view /*bytes*/) { return -EINVAL; }
  // Returns the events of epoll(7) that hold now.  Those of poll(2) have the same values.
  virtual std::uint32_t events() const { return EPOLLIN | EPOLLOUT; }
  virtual void close();

  WaitQueue& pollers() { return pollers_; }

 protected:
  // Tells poll() and epoll that there is a new event.
  void announce();

 private:
  friend class Epoll;

  WaitQueue pollers_;
  std::weak_ptr<Epoll> epoll_;
  epoll_event interest_{};
};

// An instance of epoll(7).  It is edge-triggered, and a file can be in only one.
class Epoll final : public OpenFile, public std::enable_shared_from_this<Epoll> {
 public:
  Outcome add(OpenFile& file, const epoll_event& interest);
  void remove(OpenFile& file);
  void mark_ready(OpenFile& file);
  Outcome wait(std::span<epoll_event> into, Time deadline);

 private:
  std::vector<OpenFile*> ready_;
};

// An eventfd(2) that is only written.
class EventFile final : public OpenFile {
 public:
  Outcome write(std::string_view bytes) override;
  std::uint32_t events() const override { return was_written_ ? EPOLLIN | EPOLLOUT : EPOLLOUT; }

 private:
  bool was_written_ = false;
};

}  // namespace muir::simulation
