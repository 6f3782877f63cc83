#include "server/runtime/scheduling.h"

#include <cstdint>

#include <pthread.h>
#include <sched.h>
#include <sys/resource.h>
#include <sys/syscall.h>
#include <unistd.h>

#include "server/runtime/cpu_account.h"

namespace muir::server {
namespace {

// The argument of sched_setattr(2); Debian 12's C library does not declare it.
struct SchedulingAttributes {
  std::uint32_t size;
  std::uint32_t policy;
  std::uint64_t flags;
  std::int32_t nice;
  std::uint32_t priority;
  std::uint64_t runtime_ns;
  std::uint64_t deadline_ns;
  std::uint64_t period_ns;
};

constexpr std::uint64_t kShortSliceNs = 300'000;
constexpr int kNiceness = 10;  // Added to the niceness of the process.

id_t this_thread() { return static_cast<id_t>(::gettid()); }

bool is_ordinary() { return ::sched_getscheduler(0) == SCHED_OTHER; }

}  // namespace

void ask_for_short_slices() {
  if (!is_ordinary()) return;
  SchedulingAttributes attributes{};
  attributes.size = sizeof attributes;
  attributes.nice = ::getpriority(PRIO_PROCESS, this_thread());
  attributes.runtime_ns = kShortSliceNs;
  static_cast<void>(::syscall(SYS_sched_setattr, 0, &attributes, 0));
}

// To report the CPU time of a running thread, the kernel charges that time, and checks its slice.
void end_slice_if_over() { static_cast<void>(CpuAccount::thread_time()); }

void schedule_as_batch() {
  const sched_param none{};
  if (is_ordinary()) ::pthread_setschedparam(::pthread_self(), SCHED_BATCH, &none);
}

void stand_back() {
  if (!is_ordinary()) return;
  schedule_as_batch();
  ::setpriority(PRIO_PROCESS, this_thread(), ::getpriority(PRIO_PROCESS, this_thread()) + kNiceness);
}

}  // namespace muir::server
