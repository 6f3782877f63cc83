#pragma once

#include <chrono>
#include <string>

#include "server/client/connection/client_error.h"

namespace muir::server {

// Returns the CPU time that a process or a group of processes has used so far.  `file` is one of three Linux files:
// `cpuacct.usage` of a version 1 control group (nanoseconds), `cpu.stat` of a version 2 one (usage_usec), or
// `/proc/PID/stat` (ticks of 10 ms: for long runs only).  Fails if it cannot be read or is none of these.
ClientResult<std::chrono::nanoseconds> read_cpu_usage(const std::string& file);

// Does the same for the text of such a file.
ClientResult<std::chrono::nanoseconds> parse_cpu_usage(const std::string& text);

}  // namespace muir::server
