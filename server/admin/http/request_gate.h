#pragma once

#include <chrono>
#include <condition_variable>
#include <map>
#include <memory>
#include <mutex>
#include <string>

namespace muir::server {

// Shares the threads and the CPU time of the admin listener among its clients, such as tenants.
// Used from the threads of HTTP requests.
class RequestGate {
 public:
  struct Limits {
    int running = 16;  // Of all clients.  A client gets more than one only while less than a quarter are in use.
    int running_each = 2;
    int entered_each = 8;       // Running or waiting.
    int time_per_cpu_time = 5;  // A client gets a fifth of a thread, after a burst.
    std::chrono::milliseconds burst{2000};
    std::chrono::milliseconds wait{10'000};
  };

  explicit RequestGate(const Limits& limits) : limits_(limits) {}

  // Blocks until a request of `client` may run.  Returns null if too many wait, or after the longest wait.  The request
  // ends when the same thread releases the result, which must not outlive the gate.
  std::shared_ptr<const void> enter(const std::string& client);

 private:
  using Time = std::chrono::steady_clock;

  struct Use {
    int entered = 0;
    int running = 0;
    Time::time_point paid;  // When the whole burst is available again.
  };

  bool has_room_for(const Use& use) const;
  void leave(Use& use, std::chrono::nanoseconds cpu_time);

  const Limits limits_;
  std::mutex mutex_;
  std::condition_variable left_;
  std::map<std::string, Use> uses_;  // Only the clients with a request or with unpaid time.
  int running_ = 0;
};

}  // namespace muir::server
