#include "server/cli/commands/core_dumps.h"

#include <algorithm>
#include <cstdlib>
#include <fstream>
#include <string_view>

#include <sys/resource.h>

namespace muir::server {

// PR_SET_DUMPABLE would also close /proc/PID to the owner, which the metrics and `muir upgrade` read.
void forbid_core_dumps() {
  const char* const allowed = std::getenv("MUIR_CORE_DUMPS");
  if (allowed != nullptr && std::string_view(allowed) == "1") return;
  // If core_pattern is a pipe, Linux ignores every limit but 1.  That is also too small for a file.
  if (rlimit limit{}; ::getrlimit(RLIMIT_CORE, &limit) == 0) {
    limit.rlim_cur = std::min<rlim_t>(1, limit.rlim_max);
    ::setrlimit(RLIMIT_CORE, &limit);
  }
  // This applies where the limit does not: to a hard limit of 0 with a pipe, to a socket, and to gcore.
  std::ofstream("/proc/self/coredump_filter") << '0';
}

}  // namespace muir::server
