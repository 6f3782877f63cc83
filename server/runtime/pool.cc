#include "server/runtime/pool.h"

#include <optional>
#include <system_error>

#include <pthread.h>
#include <sched.h>

#include "server/runtime/job_queue.h"
#include "server/runtime/preemption_timer.h"
#include "server/runtime/scheduling.h"
#include "wire/base/thread_count.h"

namespace muir::server {

Pool::Pool(std::size_t threads, Standing standing) : standing_(standing) {
  threads_ = start_pool_threads(threads, [this](std::size_t number) { work_until_stopped(number); });
  if (!threads_.empty()) queue_ = std::make_unique<JobQueue<Work*>>(threads_.size(), kSpareThreadsMax);
}

Pool::~Pool() {
  {
    const std::lock_guard lock(mutex_);
    stopping_ = true;
  }
  changed_.notify_all();
  for (std::thread& thread : threads_) thread.join();
}

Task<void> Pool::run_paid(std::function<void()> work) {
  const CpuAccountPtr payer(CpuAccount::current());
  if (payer == nullptr) {
    const auto unmeasured = [&] {
      work();
      return true;
    };
    co_await run(unmeasured);
  } else {
    const std::chrono::nanoseconds time = co_await run_for(payer->owner(), std::move(work));
    payer->add_job(time, Shard::current()->clock().now());
  }
  CpuAccount::enter(payer);
}

Task<std::chrono::nanoseconds> Pool::run_for(const CpuOwner* owner, std::function<void()> work) {
  const auto measured = [&] {
    const std::chrono::nanoseconds before = CpuAccount::thread_time();
    work();
    return CpuAccount::thread_time() - before;
  };
  Job<decltype(measured), std::chrono::nanoseconds> job(*this, measured);
  job.owner = owner;
  co_return co_await job;
}

void Pool::enqueue(Work& work) {
  if (queue_ == nullptr) {
    work.execute();
    return work.resume_caller();
  }
  {
    const std::lock_guard lock(mutex_);
    queue_->add(work.owner, &work);
    const auto started = queue_->start();
    if (!started) return;
    started_.push_back(*started);
    if (queue_->running() > threads_.size() && !stopping_) add_thread();
  }
  changed_.notify_one();
}

void Pool::add_thread() {
  try {
    threads_.emplace_back([this, number = threads_.size()] { work_until_stopped(number); });
  } catch (const std::system_error&) {
    return;  // The system allows no more threads, so the job waits for the next free one.
  }
}

void Pool::work_until_stopped(std::size_t number) {
  if (standing_ == Standing::behind_shards || standing_ == Standing::computing) schedule_as_batch();
  if (standing_ == Standing::background) stand_back();
  ::pthread_setname_np(::pthread_self(), ("pool-" + std::to_string(number)).substr(0, 15).c_str());
  std::optional<PreemptionTimer> timer;
  if (standing_ == Standing::computing) timer.emplace();
  for (;;) {
    std::unique_lock lock(mutex_);
    changed_.wait(lock, [this] { return stopping_ || !started_.empty(); });
    if (started_.empty()) return;
    Work* const work = started_.front();
    started_.pop_front();
    lock.unlock();
    if (timer) timer->start();
    work->execute();
    if (timer) timer->stop();
    lock.lock();
    queue_->finish(work->owner);
    if (const auto next = queue_->start()) started_.push_back(*next);
    lock.unlock();
    work->resume_caller();
    // Without this, a shard that became ready during the job would wait for the kernel's next tick, up to 4 ms, if
    // there are more jobs.
    if (standing_ == Standing::background) ::sched_yield();
  }
}

}  // namespace muir::server
