#pragma once

#include <chrono>
#include <condition_variable>
#include <cstddef>
#include <cstdint>
#include <map>
#include <mutex>
#include <string>

#include "wire/base/clock.h"

namespace muir::server {

// The outcome of a scrape by a tenant's user.
enum class TenantScrape : std::uint8_t {
  written,
  too_frequent,  // The tenant has reached a limit of the ScrapeGate.  The client tries again later.
  unavailable,   // The process is starting or stopping.
};

// Limits the scrapes of each tenant's users.  No scrape waits for another one.
// Owner: the MetricsCollector.  Used from the threads of HTTP requests.
class ScrapeGate {
 public:
  static constexpr int kRunningMax = 2;                       // For each tenant, like the following limits.
  static constexpr std::chrono::milliseconds kInterval{200};  // The average time between scrapes,
  static constexpr int kPausePerCpuTime = 20;                 // plus this multiple of their CPU time.
  static constexpr std::chrono::seconds kBurst{4};

  // The gate is closed at first.  Closing waits for the scrapes in progress.
  void set_open(bool is_open);

  // Returns `written` if the scrape may begin.  Then the caller has to call end().
  TenantScrape begin(const std::string& tenant, Instant now);
  void end(const std::string& tenant, std::chrono::nanoseconds cpu_time);

 private:
  struct Use {
    int running = 0;
    Instant paid{};  // The time from which the whole burst is available again.
  };

  std::mutex mutex_;
  std::condition_variable ended_;
  bool is_open_ = false;
  int running_ = 0;
  std::map<std::string, Use> uses_;
  std::size_t size_after_sweep_ = 0;
};

}  // namespace muir::server
