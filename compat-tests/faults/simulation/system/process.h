#pragma once

#include <algorithm>
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "compat-tests/faults/simulation/system/machine.h"
#include "compat-tests/faults/simulation/system/open_file.h"
#include "compat-tests/faults/simulation/system/thread.h"

namespace muir::simulation {

// The descriptors of one process.
class DescriptorTable {
 public:
  // Returns the lowest free descriptor, or -EMFILE.
  Outcome add(std::shared_ptr<OpenFile> file);
  // Returns null if the descriptor is not open, or has another type.
  template <class T = OpenFile>
  std::shared_ptr<T> find(int descriptor) const {
    const auto index = static_cast<std::size_t>(descriptor - kFirst);
    return index < files_.size() ? std::dynamic_pointer_cast<T>(files_[index]) : nullptr;
  }
  Outcome close(int descriptor);
  void close_all();

  int count() const { return count_; }
  template <class T>
  std::int64_t count_of() const {
    return std::ranges::count_if(files_, [](const auto& file) { return dynamic_cast<T*>(file.get()) != nullptr; });
  }
  bool is_full() const { return count_ + withheld >= limit; }

  int limit = 1 << 16;
  int withheld = 0;  // Counted as in use, to simulate a shortage.

 private:
  static constexpr int kFirst = 3;

  std::vector<std::shared_ptr<OpenFile>> files_;
  int count_ = 0;
};

// A simulated process.  The object lives until the simulation ends.
class Process {
 public:
  static constexpr int kKilled = 137;
  static constexpr int kTerminated = 143;

  // Starts a process, which exits with the result of `main`.
  static Process& start(Machine& machine, std::string name, std::function<int()> main);

  Thread& start_thread(std::function<void()> body) { return threads_.emplace_back(*this, std::move(body)); }

  // Ends all threads where they are, and closes the descriptors.  Does not return to a thread of this process.
  void exit(int status);
  void kill() { exit(kKilled); }
  // Sends SIGTERM, which is the only simulated signal.
  void terminate();
  bool has_received_sigterm() const { return has_received_sigterm_; }
  void block_sigterm() { is_sigterm_blocked_ = true; }
  bool is_sigterm_pending() const { return is_sigterm_pending_; }
  // Takes SIGTERM, or returns false at the deadline.
  bool wait_for_sigterm(Time deadline);

  // The process runs again when each pause() has had its unpause().
  void pause() { ++pauses_; }
  void unpause();
  bool is_paused() const { return pauses_ > 0; }
  void defer(Thread& thread, std::uint64_t wait) { deferred_.emplace_back(&thread, wait); }

  // Returns the exit status, or nothing at the deadline.
  std::optional<int> wait_for_exit(Time deadline = kNever);
  bool is_running() const { return !status_; }

  const std::string& name() const { return name_; }
  Machine& machine() const { return machine_; }

  DescriptorTable descriptors;
  Random random;
  std::int64_t heap_bytes = 0;
  std::size_t preemption_percent = 0;                       // With 0, its threads take turns only where they block.
  std::map<const void*, void*> singletons;                  // See wire/base/process_singleton.h.
  std::map<std::string, std::uint32_t> resolved_addresses;  // By name, as of the last look-up that succeeded.
  std::function<void()> on_loop_turn;                       // Called on each thread that enters epoll_wait().

 private:
  Process(Machine& machine, std::string name)
      : random(scheduler().random.next()), machine_(machine), name_(std::move(name)) {}

  Machine& machine_;
  const std::string name_;
  std::deque<Thread> threads_;
  std::vector<std::pair<Thread*, std::uint64_t>> deferred_;
  int pauses_ = 0;
  bool is_sigterm_blocked_ = false;
  bool is_sigterm_pending_ = false;
  bool has_received_sigterm_ = false;
  std::optional<int> status_;
  WaitQueue changes_;
};

inline Process& this_process() { return current_thread->process(); }

}  // namespace muir::simulation
