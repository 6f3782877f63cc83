#pragma once

#include <chrono>
#include <condition_variable>
#include <cstddef>
#include <deque>
#include <functional>
#include <memory>
#include <mutex>
#include <string>
#include <thread>
#include <utility>
#include <vector>

#include "server/runtime/shard.h"
#include "wire/base/slot.h"

namespace muir::server {

template <class Job>
class JobQueue;

// Threads for work that would block a shard: recovery of logs, reads from disk, decompression of large batches, key
// derivation.
// Each tenant has its own queue (job_queue.h).  A coroutine awaits each job, so the number of requests in progress
// limits the queues.
class Pool {
 public:
  // The priority of the threads.
  enum class Standing {
    beside_shards,  // The same as that of shards.
    behind_shards,  // The same share of a busy CPU, but a job interrupts no shard.  For long work that clients await.
    computing,      // Also lets a shard interrupt a job soon (PreemptionTimer).  The jobs must not block.
    background,     // Like behind_shards, with a lower share.
  };

  // Limits the threads that are added so that no tenant waits for the jobs of another.  They start when first needed.
  static constexpr std::size_t kSpareThreadsMax = 8;

  // With 0 threads, work runs on the caller's thread; some tests use this.
  explicit Pool(std::size_t threads, Standing standing = Standing::beside_shards);
  Pool(const Pool&) = delete;
  Pool& operator=(const Pool&) = delete;
  ~Pool();  // Runs all queued jobs, then joins the threads.

  // Runs `work` (a plain function, no coroutine) on a thread of the pool and resumes the caller on its own shard.
  template <class F, class R = std::invoke_result_t<F&>>
  Task<R> run(F work) {
    co_return co_await Job<F, R>(*this, work);
  }

  // Like run(), but queues the work for the owner of the caller's CPU account and charges that account.  Restores the
  // account afterwards.
  Task<void> run_paid(std::function<void()> work);

  // Like run(), but queues the work for `owner`, which may be null and outlives the call.  Returns the CPU time of the
  // work, and charges nothing.
  Task<std::chrono::nanoseconds> run_for(const CpuOwner* owner, std::function<void()> work);

 private:
  struct Work {
    virtual void execute() = 0;
    virtual void resume_caller() = 0;  // The caller may destroy the job at once.

    const CpuOwner* owner = nullptr;

   protected:
    ~Work() = default;
  };

  template <class F, class R>
  class Job final : public Work, public Message {
   public:
    Job(Pool& pool, F& work) : pool_(pool), work_(work) {}
    bool await_ready() const noexcept { return false; }
    void await_suspend(std::coroutine_handle<> awaiter) {
      awaiter_ = awaiter;
      pool_.enqueue(*this);
    }
    R await_resume() { return result_.take(); }
    void execute() override { result_.emplace(work_()); }
    void resume_caller() override { caller_.send(*this); }
    void run() override { awaiter_.resume(); }

   private:
    Pool& pool_;
    F& work_;
    Shard& caller_ = *Shard::current();
    std::coroutine_handle<> awaiter_;
    Slot<R> result_;
  };

  void enqueue(Work& work);
  void add_thread();
  void work_until_stopped(std::size_t number);

  const Standing standing_;
  std::mutex mutex_;
  std::condition_variable changed_;
  std::unique_ptr<JobQueue<Work*>> queue_;  // Null without threads.
  std::deque<Work*> started_;               // The queue has released them, and no thread has taken them yet.
  bool stopping_ = false;
  std::vector<std::thread> threads_;
};

}  // namespace muir::server
