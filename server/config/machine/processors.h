#pragma once

#include <string>

namespace muir::server {

// How many processors this process may keep busy, and so how many threads that compute are worth having: those that it
// may run on (a cpuset, taskset), and not more than the CPU quotas of its control groups, rounded up (docker --cpus,
// limits.cpu of Kubernetes, CPUQuota= of systemd).  At least 1.
unsigned usable_processors();

// The quota part of that, as the files below `root` say ("": of this process).  `allowed` where there is no quota.
unsigned processors_of_quota(const std::string& root, unsigned allowed);

// The same without rounding: 0.5 for a quota of half a processor.
double cpu_limit(const std::string& root, unsigned allowed);

}  // namespace muir::server
