#include "server/runtime/cpu_account.h"

#include <ctime>
#include <utility>

namespace muir::server {
namespace {

// Returns the CPU time of the calling thread.  Waiting for a processor does not count.
std::int64_t thread_ns() {
  timespec now{};
  ::clock_gettime(CLOCK_THREAD_CPUTIME_ID, &now);
  return std::int64_t{now.tv_sec} * 1'000'000'000 + now.tv_nsec;
}

}  // namespace

CpuAccount::LoopWait::LoopWait() {
  if (waits_to_measure_ > 0) began_ns_ = thread_ns();
}

CpuAccount::LoopWait::~LoopWait() {
  if (waits_to_measure_ == 0) return;
  --waits_to_measure_;
  unpaid_waits_ns_ += thread_ns() - began_ns_;
}

void CpuAccount::charge(std::int64_t now_ns) {
  spent_ns_.fetch_add(now_ns - since_ns_, std::memory_order_relaxed);
  since_ns_ = now_ns;
}

void CpuAccount::charge_until_now() { charge(thread_ns()); }

void CpuAccount::change_to(CpuAccount* account) {
  const std::int64_t now_ns = thread_ns();
  if (account != nullptr) intrusive_ptr_add_ref(account);
  CpuAccount* const before = std::exchange(current_, account);
  if (before != nullptr) {
    before->charge(now_ns);
    intrusive_ptr_release(before);
  }
  since_ns_ = now_ns;
  if (account != nullptr && account->wake_ups_ == WakeUps::charged) {
    since_ns_ -= std::exchange(unpaid_waits_ns_, 0);
    waits_to_measure_ = LoopWait::kMeasuredMax;
  }
}

std::chrono::nanoseconds CpuAccount::take() {
  if (current_ == this) charge_until_now();
  return std::chrono::nanoseconds(spent_ns_.exchange(0, std::memory_order_relaxed));
}

}  // namespace muir::server
