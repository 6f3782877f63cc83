#include "server/admin/http/request_gate.h"

#include <algorithm>

#include "server/runtime/cpu_account.h"

namespace muir::server {

bool RequestGate::has_room_for(const Use& use) const {
  return use.running < limits_.running_each && running_ < (use.running == 0 ? limits_.running : limits_.running / 4);
}

std::shared_ptr<const void> RequestGate::enter(const std::string& client) {
  std::unique_lock lock(mutex_);
  Time::time_point now = Time::now();
  std::erase_if(uses_, [now](const auto& entry) { return entry.second.entered == 0 && entry.second.paid <= now; });
  Use& use = uses_[client];
  if (use.entered == limits_.entered_each) return nullptr;
  ++use.entered;
  for (const auto deadline = now + limits_.wait; !has_room_for(use) || use.paid - limits_.burst > now;
       now = Time::now()) {
    if (now >= deadline) {
      --use.entered;
      return nullptr;
    }
    left_.wait_until(lock, has_room_for(use) ? std::min(use.paid - limits_.burst, deadline) : deadline);
  }
  ++use.running;
  ++running_;
  lock.unlock();
  const auto began = CpuAccount::thread_time();
  return std::shared_ptr<Use>(&use, [this, began](Use* ended) { leave(*ended, CpuAccount::thread_time() - began); });
}

void RequestGate::leave(Use& use, std::chrono::nanoseconds cpu_time) {
  const std::lock_guard lock(mutex_);
  use.paid = std::max(use.paid, Time::now()) + limits_.time_per_cpu_time * cpu_time;
  --use.entered;
  --use.running;
  --running_;
  left_.notify_all();
}

}  // namespace muir::server
