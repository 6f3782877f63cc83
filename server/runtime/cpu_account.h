#pragma once

#include <atomic>
#include <chrono>
#include <cstdint>

#include <boost/smart_ptr/intrusive_ptr.hpp>
#include <boost/smart_ptr/intrusive_ref_counter.hpp>

namespace muir::server {

// Counts the CPU time that the process spends for one client with a request quota.  At any moment a thread works for
// one account or for none.  The event loop of a shard resets this after every event, and a call to another shard takes
// the account with it.  Threads without an account never read a clock.
// Shared work, such as moving a high watermark that many clients wait for, is charged to the client that triggered it.
// Work of thread pools is charged to the caller if it uses Pool::run_paid; work of disk threads is not charged.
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

  static boost::intrusive_ptr<CpuAccount> create(WakeUps wake_ups = WakeUps::not_charged) {
    return boost::intrusive_ptr(new CpuAccount(wake_ups));
  }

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

  // Returns the CPU time since the last call, on all threads, including the current period of the calling thread.
  std::chrono::nanoseconds take();

 private:
  explicit CpuAccount(WakeUps wake_ups) : wake_ups_(wake_ups) {}
  static void change_to(CpuAccount* account);  // The thread holds a reference to its current account.
  void charge(std::int64_t now_ns);
  void charge_until_now();

  const WakeUps wake_ups_;
  std::atomic<std::int64_t> spent_ns_{0};
  static thread_local constinit inline CpuAccount* current_ = nullptr;
  static thread_local constinit inline std::int64_t since_ns_ = 0;  // The thread's CPU time when it entered current_.
  static thread_local constinit inline std::int64_t unpaid_waits_ns_ = 0;  // The waits since the last event.
  static thread_local constinit inline int waits_to_measure_ = 0;
};

using CpuAccountPtr = boost::intrusive_ptr<CpuAccount>;

}  // namespace muir::server
