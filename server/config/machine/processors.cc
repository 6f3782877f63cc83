#include "server/config/machine/processors.h"

#include <algorithm>
#include <cmath>
#include <fstream>
#include <optional>
#include <thread>

#include "server/config/machine/control_group.h"

namespace muir::server {
namespace {

struct Quota {
  std::int64_t quota_us = 0;
  std::int64_t period_us = 0;
};

// Version 2 has both in `cpu.max`, "max 100000" without a quota; version 1 has a file each, and a quota of -1.
std::optional<Quota> quota_of(const std::string& group) {
  Quota quota;
  std::ifstream file(group + "/cpu.max");
  if (file >> quota.quota_us >> quota.period_us) return quota;
  const auto quota_us = number_in(group + "/cpu.cfs_quota_us");
  const auto period_us = number_in(group + "/cpu.cfs_period_us");
  if (!quota_us || !period_us) return std::nullopt;
  return Quota{*quota_us, *period_us};
}

}  // namespace

double cpu_limit(const std::string& root, unsigned allowed) {
  double processors = allowed;
  for (const std::string& group : control_groups(root, "cpu")) {
    const auto quota = quota_of(group);
    if (!quota || quota->quota_us <= 0 || quota->period_us <= 0) continue;
    processors = std::min(processors, static_cast<double>(quota->quota_us) / static_cast<double>(quota->period_us));
  }
  return processors;
}

unsigned processors_of_quota(const std::string& root, unsigned allowed) {
  return std::max(1U, static_cast<unsigned>(std::ceil(cpu_limit(root, allowed))));
}

unsigned usable_processors() {
  // The C++ library counts the processors of the affinity mask, which a cpuset limits.
  static const unsigned kProcessors = processors_of_quota("", std::max(1U, std::thread::hardware_concurrency()));
  return kProcessors;
}

}  // namespace muir::server
