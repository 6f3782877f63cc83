#include "storage/disk/sync_threads.h"

#include <algorithm>
#include <cerrno>
#include <system_error>
#include <utility>

#include <fcntl.h>
#include <linux/magic.h>
#include <pthread.h>
#include <sys/vfs.h>
#include <unistd.h>

#include "storage/disk/disk.h"
#include "storage/disk/file_system_sync.h"
#include "wire/base/thread_count.h"

namespace muir::storage {
namespace {

using SteadyClock = std::chrono::steady_clock;

constexpr long kXfsMagic = 0x58465342;  // Not in <linux/magic.h>.

// On such a disk, to wait for a round costs a request more time than its own sync costs CPU.
bool is_slow_disk(SteadyClock::duration sync_time) { return sync_time >= std::chrono::milliseconds{10}; }

// Its errors are those of its own disk.  An overlay, say, would hide those of the file system below.
bool file_system_tells_errors(int directory) {
  struct statfs status;
  if (::fstatfs(directory, &status) != 0) return false;
  return status.f_type == EXT4_SUPER_MAGIC || status.f_type == kXfsMagic;
}

// Open all the time: a failed write-back is told once to every descriptor that was open when it happened.
int open_for_syncfs(const std::string& directory) {
  if (!syncfs_reports_errors()) return -1;
  const int fd = ::open(directory.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC);
  if (fd < 0 || file_system_tells_errors(fd)) return fd;
  ::close(fd);
  return -1;
}

Result<void> sync_file_system_of(int directory) {
  while (::syncfs(directory) != 0)
    if (errno != EINTR) return sync_failure(last_system_error());
  return ok();
}

}  // namespace

SyncThreads::SyncThreads(const std::string& directory) : directory_(open_for_syncfs(directory)) {
  threads_ = start_pool_threads(kThreadsAtStart, [this](std::size_t) { work_until_stopped(); });
}

SyncThreads::~SyncThreads() {
  {
    const std::lock_guard lock(mutex_);
    stopping_ = true;
  }
  changed_.notify_all();
  for (std::thread& thread : threads_) thread.join();
  if (directory_ >= 0) ::close(directory_);
}

void SyncThreads::queue(SyncRequest& request) {
  const std::lock_guard lock(mutex_);
  queued_.push_back(&request);
}

void SyncThreads::start_queued() {
  std::unique_lock lock(mutex_);
  if (queued_.empty()) return;
  waiting_.insert(waiting_.end(), queued_.begin(), queued_.end());
  queued_.clear();
  unlock_and_call_thread(lock);
}

// Each thread that takes a request calls the next one.
void SyncThreads::unlock_and_call_thread(std::unique_lock<std::mutex>& lock) {
  const bool is_needed = has_work();
  if (is_needed && idle_threads_ == 0) add_thread();
  lock.unlock();
  if (is_needed) changed_.notify_one();
}

void SyncThreads::add_thread() {
  const bool gathers = may_sync_all() && !is_slow_disk(time_alone_);
  if (stopping_ || threads_.size() >= pool_threads(gathers ? kThreads : kThreadsMax)) return;
  try {
    threads_.emplace_back([this] { work_until_stopped(); });
  } catch (const std::system_error&) {
    return;  // The system allows no more threads, so the request waits for the next free one.
  }
}

void SyncThreads::synced_alone(std::uint64_t bytes) {
  std::uint64_t before = unsynced_bytes_.load(std::memory_order_relaxed);
  while (!unsynced_bytes_.compare_exchange_weak(before, before - std::min(before, bytes), std::memory_order_relaxed)) {
  }
}

void SyncThreads::discarded(std::uint64_t bytes) {
  const std::lock_guard lock(mutex_);
  const std::uint64_t older = std::min(bytes, older_unsynced_bytes_);
  older_unsynced_bytes_ -= older;
  synced_alone(bytes - older);
}

SyncThreads::Counts SyncThreads::counts() {
  const std::lock_guard lock(mutex_);
  return counts_;
}

bool SyncThreads::may_sync_all() {
  if (directory_ < 0) return false;
  const auto now = SteadyClock::now();
  return !pause_.is_paused(now) && unsynced_bytes(now) <= kUnsyncedBytesMax;
}

bool SyncThreads::is_round_wanted() {
  return !is_syncing_all_ && waiting_.size() >= kRequestsOfSyncfs && may_sync_all();
}

// On a fast disk, a request that comes during a round waits for its end.  Beyond kThreads, requests gather for a round
// if there may be one, because it costs less CPU.
bool SyncThreads::has_work() {
  if (waiting_.empty()) return false;
  if (is_slow_disk(time_alone_)) return true;
  if (is_syncing_all_) return false;
  return syncing_alone_ < kThreads || waiting_.size() >= kRequestsOfSyncfs || !may_sync_all();
}

std::uint64_t SyncThreads::unsynced_bytes(SteadyClock::time_point now) {
  if (now - counting_since_ >= kWriteBackAge) {
    older_unsynced_bytes_ = unsynced_bytes_.exchange(0, std::memory_order_relaxed);
    counting_since_ = now;
  }
  return older_unsynced_bytes_ + unsynced_bytes_.load(std::memory_order_relaxed);
}

void SyncThreads::work_until_stopped() {
  ::pthread_setname_np(::pthread_self(), "sync");
  std::unique_lock lock(mutex_);
  for (;;) {
    ++idle_threads_;
    changed_.wait(lock, [&] { return has_work() || (waiting_.empty() && stopping_); });
    --idle_threads_;
    if (waiting_.empty()) return changed_.notify_all();
    if (is_round_wanted())
      sync_round(lock);
    else
      sync_one(lock);
  }
}

void SyncThreads::sync_one(std::unique_lock<std::mutex>& lock) {
  SyncRequest& request = *waiting_.front();
  waiting_.pop_front();
  ++counts_.requests;
  ++counts_.alone;
  ++syncing_alone_;
  unlock_and_call_thread(lock);
  const auto began = SteadyClock::now();
  const auto outcome = request.sync();
  const auto took = SteadyClock::now() - began;
  request.synced(outcome);  // Then it may be gone.
  lock.lock();
  --syncing_alone_;
  time_alone_ += (took - time_alone_) / 8;
}

void SyncThreads::sync_round(std::unique_lock<std::mutex>& lock) {
  const auto round = std::exchange(waiting_, {});
  is_syncing_all_ = true;
  counts_.requests += round.size();
  ++counts_.rounds;
  older_unsynced_bytes_ = 0;
  lock.unlock();

  unsynced_bytes_.store(0, std::memory_order_relaxed);
  const auto began = SteadyClock::now();
  const auto outcome = sync_file_system_of(directory_);
  const auto took = SteadyClock::now() - began;
  for (SyncRequest* request : round) request->synced(outcome);

  lock.lock();
  is_syncing_all_ = false;
  const auto took_alone = time_alone_ * static_cast<int>(round.size()) / static_cast<int>(kThreads);
  pause_.ended(began + took, took, took_alone);
}

}  // namespace muir::storage
