#pragma once

#include <chrono>
#include <functional>
#include <string_view>

#include <signal.h>

// The steps that the processes of a broker and a proxy share.
namespace muir::server {

// Ignores SIGPIPE, raises the limits of descriptors and threads to their maximum, and blocks `signals` in this thread
// and in all later ones, so that the caller can wait for them.
void prepare_to_serve(const sigset_t& signals);

// Waits for the signals of a running process.  Meanwhile it returns free pages of the heap to the system: by itself the
// C library only returns those at the end of the heap.
// Owner: the main thread.
class SignalWait {
 public:
  explicit SignalWait(const sigset_t& signals) : signals_(signals) {}

  // Returns one of the signals, or -1 if none has arrived within `limit`.  Zero sets no limit.
  int next(std::chrono::milliseconds limit = {});

 private:
  using Steady = std::chrono::steady_clock;
  static constexpr std::chrono::seconds kTrimIntervalMin{10};

  void trim_heap();

  const sigset_t signals_;
  Steady::time_point next_trim_ = Steady::now() + kTrimIntervalMin;
};

// Notifies the service manager.  A failure is only logged.
void notify(std::string_view state);

// Returns the exit code of `serve`, or fails with a message if the system refuses to create a thread.
int fail_without_threads(const std::function<int()>& serve);

}  // namespace muir::server
