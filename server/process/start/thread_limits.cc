#include "server/process/start/thread_limits.h"

#include <vector>

#include <fmt/format.h>
#include <fmt/ranges.h>
#include <sys/resource.h>

#include "server/config/machine/control_group.h"

namespace muir::server {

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

}  // namespace muir::server
