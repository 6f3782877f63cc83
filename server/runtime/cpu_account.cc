#include "server/runtime/cpu_account.h"

#include <ctime>
#include <utility>

namespace muir::server {
namespace {

std::int64_t thread_ns() { return CpuAccount::thread_time().count(); }

}  // namespace

std::chrono::nanoseconds CpuAccount::thread_time() {
  timespec now{};
  ::clock_gettime(CLOCK_THREAD_CPUTIME_ID, &now);
  return std::chrono::seconds(now.tv_sec) + std::chrono::nanoseconds(now.tv_nsec);
}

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

void CpuAccount::charge_until_now() {
  if (measures_shards_) charge(thread_ns());
}

void CpuAccount::change_to(CpuAccount* account) {
  const auto is_measured = [](const CpuAccount* one) { return one != nullptr && one->measures_shards_; };
  const std::int64_t now_ns = is_measured(current_) || is_measured(account) ? thread_ns() : 0;
  if (account != nullptr) intrusive_ptr_add_ref(account);
  CpuAccount* const before = std::exchange(current_, account);
  if (is_measured(before)) before->charge(now_ns);
  if (before != nullptr) intrusive_ptr_release(before);
  since_ns_ = now_ns;
  if (account != nullptr && account->wake_ups_ == WakeUps::charged) {
    since_ns_ -= std::exchange(unpaid_waits_ns_, 0);
    waits_to_measure_ = LoopWait::kMeasuredMax;
  } else if (account != nullptr) {
    unpaid_waits_ns_ = 0;
  }
}

std::chrono::nanoseconds CpuAccount::take() {
  if (current_ == this) charge_until_now();
  return std::chrono::nanoseconds(spent_ns_.exchange(0, std::memory_order_relaxed));
}

void CpuAccount::add_job(std::chrono::nanoseconds time, Instant now) {
  jobs_ns_.fetch_add(time.count(), std::memory_order_relaxed);
  if (owner_ != nullptr) owner_->charge(time, now);
}

std::chrono::nanoseconds CpuAccount::take_jobs() {
  return std::chrono::nanoseconds(jobs_ns_.exchange(0, std::memory_order_relaxed));
}

}  // namespace muir::server
