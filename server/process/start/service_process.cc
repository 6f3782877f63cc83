#include "server/process/start/service_process.h"

#include <algorithm>
#include <system_error>
#include <vector>

#include <fmt/format.h>
#include <fmt/ranges.h>
#include <malloc.h>
#include <pthread.h>
#include <sys/resource.h>

#include "server/config/machine/control_group.h"
#include "server/process/start/configuration_file.h"
#include "server/runtime/cpu_account.h"
#include "server/runtime/log.h"
#include "server/runtime/service_manager.h"

namespace muir::server {
namespace {

void raise_limit(decltype(RLIMIT_NOFILE) resource) {
  rlimit limit{};
  if (::getrlimit(resource, &limit) != 0) return;
  limit.rlim_cur = limit.rlim_max;
  ::setrlimit(resource, &limit);
}

// Returns the error message for a thread that the system refused to create: the limits that may be the cause, and how
// to raise them.
std::string too_few_threads() {
  std::vector<std::string> limits;
  rlimit of_user{};
  if (::getrlimit(RLIMIT_NPROC, &of_user) == 0 && of_user.rlim_cur != RLIM_INFINITY)
    limits.push_back(fmt::format("{} for all processes of this user (ulimit -u)", of_user.rlim_cur));
  if (const auto of_group = least_in_groups("", "pids", "pids.max", "pids.max"))
    limits.push_back(fmt::format("{} for the control group (pids.max)", *of_group));
  if (const auto of_system = number_in("/proc/sys/kernel/threads-max"))
    limits.push_back(fmt::format("{} for the system (kernel.threads-max)", *of_system));
  return fmt::format(
      "Cannot start a thread: the limits on threads are {}.  Raise the one that is reached: LimitNPROC= or TasksMax= "
      "of systemd, --pids-limit of Docker, ulimit -u of the shell; or lower muir.shards",
      fmt::join(limits, ", "));
}

}  // namespace

void prepare_to_serve(const sigset_t& signals) {
  ::signal(SIGPIPE, SIG_IGN);
  raise_limit(RLIMIT_NOFILE);  // Every partition and every connection needs file descriptors.
  raise_limit(RLIMIT_NPROC);
  ::pthread_sigmask(SIG_BLOCK, &signals, nullptr);
}

int SignalWait::next(std::chrono::milliseconds limit) {
  constexpr std::chrono::milliseconds kLimitMax = std::chrono::years(1);  // A longer one could overflow.
  const auto end = limit.count() == 0 ? Steady::time_point::max() : Steady::now() + std::min(limit, kLimitMax);
  do {
    if (next_trim_ <= Steady::now()) trim_heap();
    const std::chrono::nanoseconds wait = std::max(std::min(end, next_trim_) - Steady::now(), Steady::duration::zero());
    const auto seconds = std::chrono::floor<std::chrono::seconds>(wait);
    const timespec time{seconds.count(), (wait - seconds).count()};
    if (const int signal = ::sigtimedwait(&signals_, nullptr, &time); signal > 0) return signal;
  } while (Steady::now() < end);
  return -1;
}

// Other threads may wait for the heap meanwhile, so this gets about a thousandth of the time at most.
void SignalWait::trim_heap() {
  constexpr int kPauseFactor = 1000;
  const auto before = CpuAccount::thread_time();
  ::malloc_trim(0);
  const auto cost = CpuAccount::thread_time() - before;
  next_trim_ = Steady::now() + std::max<Steady::duration>(kPauseFactor * cost, kTrimIntervalMin);
}

void notify(std::string_view state) {
  const auto notified = notify_service_manager(state);
  if (!notified) log_warn("Failed to notify the service manager", field("error", notified.error().message()));
}

int fail_without_threads(const std::function<int()>& serve) {
  try {
    return serve();
  } catch (const std::system_error& error) {
    if (error.code() != std::errc::resource_unavailable_try_again) throw;
    return fail(too_few_threads());
  }
}

}  // namespace muir::server
