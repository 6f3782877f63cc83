#include "storage/objects/read_ahead_threads.h"

#include <system_error>

namespace muir::storage {

ReadAheadThreads::~ReadAheadThreads() {
  {
    const std::lock_guard lock(mutex_);
    is_stopping_ = true;
  }
  changed_.notify_all();
  for (std::thread& thread : threads_) thread.join();
}

void ReadAheadThreads::post(const std::string& tenant, std::function<void()> job) {
  const std::lock_guard lock(mutex_);
  if (is_stopping_ || queues_[tenant].size() >= kJobsPerTenantMax) return;
  queues_[tenant].push_back(std::move(job));
  ++unfinished_jobs_;
  changed_.notify_one();
  if (threads_.size() >= unfinished_jobs_ || threads_.size() >= threads_max_) return;
  try {
    threads_.emplace_back([this] { work(); });
  } catch (const std::system_error&) {
    threads_max_ = threads_.size();  // The system allows no more.
  }
}

void ReadAheadThreads::work() {
  std::unique_lock lock(mutex_);
  for (;;) {
    changed_.wait(lock, [this] { return is_stopping_ || !queues_.empty(); });
    if (is_stopping_) return;
    auto queue = queues_.upper_bound(last_tenant_);
    if (queue == queues_.end()) queue = queues_.begin();
    last_tenant_ = queue->first;
    const auto job = std::move(queue->second.front());
    queue->second.pop_front();
    if (queue->second.empty()) queues_.erase(queue);
    lock.unlock();
    job();
    lock.lock();
    --unfinished_jobs_;
  }
}

}  // namespace muir::storage
