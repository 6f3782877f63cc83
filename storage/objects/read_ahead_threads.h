#pragma once

#include <condition_variable>
#include <deque>
#include <functional>
#include <map>
#include <mutex>
#include <string>
#include <thread>
#include <vector>

namespace muir::storage {

// Runs optional jobs on threads that start on demand.  Tenants take turns.  Any thread may use it.
class ReadAheadThreads {
 public:
  static constexpr std::size_t kJobsPerTenantMax = 1024;

  explicit ReadAheadThreads(std::size_t threads_max) : threads_max_(threads_max) {}
  // Drops the waiting jobs, and waits for the running ones.
  ~ReadAheadThreads();

  // Drops the job if the tenant's queue is full.
  void post(const std::string& tenant, std::function<void()> job);

 private:
  void work();

  std::mutex mutex_;
  std::condition_variable changed_;
  std::map<std::string, std::deque<std::function<void()>>> queues_;  // None is empty.
  std::string last_tenant_;
  std::size_t unfinished_jobs_ = 0;
  bool is_stopping_ = false;
  std::size_t threads_max_;
  std::vector<std::thread> threads_;
};

}  // namespace muir::storage
