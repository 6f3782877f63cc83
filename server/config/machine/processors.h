#pragma once

#include <cstdint>
#include <string>

namespace muir::server {

// How many processors this process may keep busy, and so how many threads that compute are worth having: those that it
// may run on (a cpuset, taskset), and not more than the CPU quotas of its control groups, rounded up (docker --cpus,
// limits.cpu of Kubernetes, CPUQuota= of systemd).  At least 1.
unsigned usable_processors();

// Returns the number of processors for which shards and pools are sized: the usable ones, as far as the memory of the
// process has room for their buffers.
unsigned working_processors();

// The rule of that: one processor, and one more for each 256 MiB.
unsigned processors_for_memory(unsigned usable, std::int64_t memory_bytes);

// The quota part of usable_processors(), as the files below `root` say ("": of this process).  `allowed` where there is
// no quota.
unsigned processors_of_quota(const std::string& root, unsigned allowed);

// The same without rounding: 0.5 for a quota of half a processor.
double cpu_limit(const std::string& root, unsigned allowed);

}  // namespace muir::server
