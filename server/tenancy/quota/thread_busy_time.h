#pragma once

#include <chrono>

namespace muir::server {

// Returns for how long the calling thread has not slept since its start: it has run, or waited for a processor.  The
// waits are missing if the kernel has no /proc/thread-self/schedstat.
std::chrono::nanoseconds thread_busy_time();

}  // namespace muir::server
