#pragma once

#include <atomic>
#include <chrono>
#include <cstdint>
#include <memory>
#include <utility>

#include <boost/smart_ptr/intrusive_ptr.hpp>
#include <boost/smart_ptr/intrusive_ref_counter.hpp>

#include "wire/base/clock.h"

namespace muir::server {

// The tenant that CPU accounts belong to.  Thread pools schedule their jobs by owner.  Used from any thread.
class CpuOwner {
 public:
  // Returns its share of a busy pool relative to other owners, at least 1.
  virtual std::int64_t share_weight() const = 0;
  // Adds CPU time to its usage, and takes it from its limit.
  virtual void charge(std::chrono::nanoseconds time, Instant now) = 0;

 protected:
  ~CpuOwner() = default;
};

// Counts the CPU time that the process spends for a tenant, or for one client with a request quota.  At any moment a
// thread works for one account or for none.  The event loop of a shard resets this after every event, and a call to
// another shard takes the account with it.  Threads without an account never read a clock.
// Shared work, such as moving a high watermark that many clients wait for, is charged to the client that triggered it.
// Work of thread pools is charged to the caller if it uses Pool::run_paid; syncs are not charged.
// Owner: shared by the client and by each coroutine that enters it again after a wait.  A coroutine that another
// client's request resumes may wait on that client's account, and its connection may close meanwhile.
class CpuAccount final : public boost::intrusive_ref_counter<CpuAccount> {
 public:
  // Whether an account also pays for waking up the event loop.  That takes two more readings of the clock for a wait.
  enum class WakeUps : std::uint8_t { not_charged, charged };

  // Measures the CPU time of one wait of an event loop, from its construction to its destruction.  The account of the
  // next event pays for it.  A throttled request can wake loops seven times, which may cost more than its handler.
  // Only the first kMeasuredMax waits after an account with WakeUps::charged are measured.
  class LoopWait {
   public:
    static constexpr int kMeasuredMax = 8;

    LoopWait();
    ~LoopWait();
    LoopWait(const LoopWait&) = delete;
    LoopWait& operator=(const LoopWait&) = delete;

   private:
    std::int64_t began_ns_ = 0;
  };

  static boost::intrusive_ptr<CpuAccount> create(WakeUps wake_ups = WakeUps::not_charged,
                                                 std::shared_ptr<CpuOwner> owner = nullptr) {
    return boost::intrusive_ptr(new CpuAccount(wake_ups, std::move(owner), true));
  }
  // Returns an account that only pays for jobs on pools.  Entering it reads no clock.
  static boost::intrusive_ptr<CpuAccount> create_for_jobs(std::shared_ptr<CpuOwner> owner) {
    return boost::intrusive_ptr(new CpuAccount(WakeUps::not_charged, std::move(owner), false));
  }

  // Returns the CPU time of the calling thread.  Waiting for a processor does not count.
  static std::chrono::nanoseconds thread_time();

  CpuAccount(const CpuAccount&) = delete;
  CpuAccount& operator=(const CpuAccount&) = delete;

  // Charges the calling thread's work to `account` from now on; null: to no account.
  static void enter(CpuAccount* account) {
    if (current_ != account) change_to(account);
  }
  static void enter(const boost::intrusive_ptr<CpuAccount>& account) { enter(account.get()); }
  // Ends the work for an event.  If the event had no account, the wake-up before it is not charged.
  static void leave() {
    unpaid_waits_ns_ = 0;
    enter(static_cast<CpuAccount*>(nullptr));
  }
  static CpuAccount* current() { return current_; }
  // Adds the time so far to the current account, so that take() finds it on another thread.
  static void flush() {
    if (current_ != nullptr) current_->charge_until_now();
  }

  // Returns the CPU time on all shards since the last call, including the current period of the calling thread.
  std::chrono::nanoseconds take();

  CpuOwner* owner() const { return owner_.get(); }  // May be null.

  // Counts the time of a job on a pool, and charges it to the owner at once.
  void add_job(std::chrono::nanoseconds time, Instant now);
  // Returns the time of the jobs since the last call.
  std::chrono::nanoseconds take_jobs();

 private:
  CpuAccount(WakeUps wake_ups, std::shared_ptr<CpuOwner> owner, bool measures_shards)
      : wake_ups_(wake_ups), measures_shards_(measures_shards), owner_(std::move(owner)) {}
  static void change_to(CpuAccount* account);  // The thread holds a reference to its current account.
  void charge(std::int64_t now_ns);
  void charge_until_now();

  const WakeUps wake_ups_;
  const bool measures_shards_;
  const std::shared_ptr<CpuOwner> owner_;
  std::atomic<std::int64_t> spent_ns_{0};
  std::atomic<std::int64_t> jobs_ns_{0};
  static thread_local constinit inline CpuAccount* current_ = nullptr;
  static thread_local constinit inline std::int64_t since_ns_ = 0;  // The thread's CPU time when it entered current_.
  static thread_local constinit inline std::int64_t unpaid_waits_ns_ = 0;  // The waits since the last event.
  static thread_local constinit inline int waits_to_measure_ = 0;
};

using CpuAccountPtr = boost::intrusive_ptr<CpuAccount>;

}  // namespace muir::server
