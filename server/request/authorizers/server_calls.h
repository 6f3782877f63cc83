#pragma once

#include <chrono>
#include <cstddef>
#include <functional>
#include <map>
#include <mutex>
#include <stop_token>
#include <string>
#include <string_view>

#include "server/runtime/log_rate_limiter.h"
#include "server/runtime/pool.h"

namespace muir::server {

// Runs the blocking calls to an authorization server on threads that do nothing else.  Each client has its own queue,
// and one without a running call may use a spare thread (job_queue.h).  A request waits for one call at a time, so the
// limits on connections also limit the queues.  Used from every shard.
class ServerCalls {
 public:
  static constexpr std::size_t kThreads = 8;
  static constexpr std::chrono::seconds kQueueTimeMax{5};

  ServerCalls(const char* server, const Clock& clock) : server_(server), clock_(clock) {}

  // Returns false, and does not run `call`, after stop() or if it has waited in the queue for kQueueTimeMax.
  Task<bool> run(std::string client, std::function<void()> call);

  void stop() { stop_.request_stop(); }
  bool is_stopped() const { return stop_.stop_requested(); }
  std::stop_token stop_token() const { return stop_.get_token(); }

  // Logs a few failures in each period.  Any thread may call these two functions.
  void log_failure(std::string_view reason);
  // Logs a failure of the server itself and reports it as a trouble, which an empty `failure` ends.
  void note_outcome(std::string_view failure);

 private:
  struct Client final : CpuOwner {
    std::int64_t share_weight() const override { return 1; }
    void charge(std::chrono::nanoseconds, Instant) override {}

    std::size_t calls = 0;
  };

  const Client& enter(const std::string& client);
  void leave(const std::string& client);

  const char* const server_;
  const Clock& clock_;
  std::stop_source stop_;
  std::mutex mutex_;
  std::map<std::string, Client> clients_;  // Those with a waiting or running call.
  LogRateLimiter failures_;
  Pool pool_{kThreads};
};

}  // namespace muir::server
