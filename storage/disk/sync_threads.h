#pragma once

#include <atomic>
#include <chrono>
#include <condition_variable>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <mutex>
#include <string>
#include <thread>
#include <vector>

#include "storage/disk/syncfs_pause.h"
#include "wire/base/result.h"

namespace muir::storage {

// Something that is to be on stable storage, and who is told.  Stays where it is until synced() has been called.
class SyncRequest {
 public:
  virtual Result<void> sync() = 0;                // By itself: an fdatasync of its file.
  virtual void synced(Result<void> outcome) = 0;  // Once.  Both are called on one of the threads.

 protected:
  ~SyncRequest() = default;
};

// The threads of one log directory that wait for its disk.
//
// Group commit over many files: while few requests wait, each is synced by itself.  As soon as some more do, one syncfs
// of the file system serves them all, and what is asked for meanwhile rides on the next round: the journal is
// committed, and the device flushed, once a round instead of once a file (the figures are in ADR 067).
//
// A syncfs also writes what nobody asked for.  So there is none while more than kUnsyncedBytesMax have been written
// here lately (what is older than kWriteBackAge the kernel has written back by itself), nor during a SyncfsPause.  And
// none where it does not tell of errors: on a kernel before 5.17, or a file system that is none of its own.  Then
// threads are added as needed, up to kThreadsMax, so that the requests still wait for the disk together.  A failure is
// never retried.
//
// Any thread may add requests.  Bounded by the files of the logs: each log has one sync under way.
class SyncThreads {
 public:
  static constexpr std::size_t kThreadsAtStart = 4;
  static constexpr std::size_t kThreads = 16;  // While there may be rounds.  Fewer requests than a round needs fit.
  static constexpr std::size_t kThreadsMax = 64;
  static constexpr std::size_t kRequestsOfSyncfs = 16;
  static constexpr std::uint64_t kUnsyncedBytesMax = 32 << 20;
  static constexpr std::chrono::seconds kWriteBackAge{30};  // vm.dirty_expire_centisecs

  // `directory` is there, and stays there.
  explicit SyncThreads(const std::string& directory);
  SyncThreads(const SyncThreads&) = delete;
  SyncThreads& operator=(const SyncThreads&) = delete;
  ~SyncThreads();  // Syncs what has been asked for, then joins.

  // Adds a request, which begins at the next start_queued() of any caller.  Those that begin together can share a
  // round.
  void queue(SyncRequest& request);
  void start_queued();

  // So much was written to files of the directory, and so much of it has been synced by itself.
  void wrote(std::uint64_t bytes) { unsynced_bytes_.fetch_add(bytes, std::memory_order_relaxed); }
  void synced_alone(std::uint64_t bytes);
  // A deleted file had so many unsynced bytes.  No syncfs has to write them.
  void discarded(std::uint64_t bytes);

  bool makes_rounds() const { return directory_ >= 0; }

  struct Counts {
    std::size_t requests = 0;  // That have been synced,
    std::size_t alone = 0;     // by themselves,
    std::size_t rounds = 0;    // or in so many rounds together.
  };
  Counts counts();

 private:
  void work_until_stopped();
  bool may_sync_all();
  bool is_round_wanted();
  bool has_work();
  void add_thread();
  void unlock_and_call_thread(std::unique_lock<std::mutex>& lock);
  std::uint64_t unsynced_bytes(std::chrono::steady_clock::time_point now);
  void sync_round(std::unique_lock<std::mutex>& lock);
  void sync_one(std::unique_lock<std::mutex>& lock);

  int directory_ = -1;                            // Of which syncfs is called; -1: never.
  std::atomic<std::uint64_t> unsynced_bytes_{0};  // An estimate: the kernel writes back by itself, too.

  std::mutex mutex_;  // For all that follows.
  std::condition_variable changed_;
  std::vector<SyncRequest*> queued_;
  std::deque<SyncRequest*> waiting_;
  std::size_t idle_threads_ = 0;
  std::size_t syncing_alone_ = 0;
  bool is_syncing_all_ = false;
  bool stopping_ = false;
  SyncfsPause pause_;
  std::chrono::steady_clock::duration time_alone_{};  // Of a request that was synced by itself: a moving average.
  std::uint64_t older_unsynced_bytes_ = 0;            // Of the kWriteBackAge before
  std::chrono::steady_clock::time_point counting_since_ = std::chrono::steady_clock::now();
  Counts counts_;
  std::vector<std::thread> threads_;
};

}  // namespace muir::storage
