#pragma once

#include <condition_variable>
#include <cstdint>
#include <deque>
#include <filesystem>
#include <map>
#include <mutex>
#include <string>
#include <string_view>
#include <thread>

#include "server/runtime/log_rate_limiter.h"
#include "server/tenancy/audit/rotating_file.h"
#include "wire/base/clock.h"

namespace muir::server {

class Tenant;

// The audit files of the tenants in one directory: NAME.CLUSTER_ID.log for the lines that any client can cause, and
// NAME.CLUSTER_ID.changes.log, which has its own queue and rotation.  A new tenant with the name of a deleted one
// has another cluster id, so it never continues the old file.  One thread writes them, and has one file open at a time.
// Used from every thread.
class TenantAuditFiles {
 public:
  // Limits for lines that wait for the disk; further lines are counted.  Each tenant has kQueuedBytesMin even if the
  // others have used up kAllQueuedBytesMax.
  static constexpr std::size_t kQueuedBytesMin = 8 << 10, kQueuedBytesMax = 1 << 20, kAllQueuedBytesMax = 32 << 20;
  static constexpr std::size_t kQueuedChangeBytesMax = 8 << 20;  // One request can make 30,000 changes.

  // The directory exists.
  TenantAuditFiles(const Clock& clock, std::filesystem::path directory, RotationLimits limits);
  TenantAuditFiles(const TenantAuditFiles&) = delete;
  TenantAuditFiles& operator=(const TenantAuditFiles&) = delete;
  ~TenantAuditFiles();  // Writes the lines that wait.

  // Queues one line, and puts the time before it.  Never waits for the disk.
  void append(const Tenant& tenant, std::string_view line);

  // The same for the file of changes.  Without a tenant it is that of the operator, which is never removed.
  void append_change(const Tenant* tenant, std::string_view line);

  // Counts a line that is left out.  The file gets the number.
  void count_dropped(const Tenant& tenant);

  // Removes the files of this tenant, and ignores its lines from now on.  Blocks.
  Result<> remove(const Tenant& tenant);

 private:
  struct Queued {
    std::string lines;
    std::uint64_t dropped = 0;
  };
  using Batch = std::map<std::string, Queued, std::less<>>;  // By file name.

  Queued* queue_of(const std::string& stem, std::string_view ending);
  void enqueue(const std::string& stem, std::string_view ending, std::string_view line);
  std::string with_time(std::string_view line) const;
  void write_until_stopped();
  void write_queued();

  const Clock& clock_;
  const std::filesystem::path directory_;
  const RotationLimits limits_;

  std::mutex disk_mutex_;  // Held while files change.  Lock it before mutex_.
  LogRateLimiter failures_limiter_;

  std::mutex mutex_;  // Guards the members below.  Never held during a system call on a file.
  std::condition_variable changed_;
  Batch queued_;
  std::size_t queued_bytes_ = 0;
  std::deque<std::string> removed_;  // The beginnings of the file names of the last removed tenants.
  bool is_stopping_ = false;

  std::thread writer_;
};

}  // namespace muir::server
