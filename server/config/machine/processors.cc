#include "server/config/machine/processors.h"

#include <algorithm>
#include <array>
#include <cmath>
#include <fstream>
#include <optional>

#include <sched.h>

#include "server/config/machine/control_group.h"
#include "server/config/machine/memory_share.h"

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

// std::thread::hardware_concurrency() counts those of the machine instead.
unsigned processors_of_affinity() {
  std::array<cpu_set_t, 8> mask{};  // Linux supports 8,192 processors.
  if (::sched_getaffinity(0, sizeof mask, mask.data()) != 0) return 1;
  return static_cast<unsigned>(CPU_COUNT_S(sizeof mask, mask.data()));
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
  static const unsigned kProcessors = processors_of_quota("", processors_of_affinity());
  return kProcessors;
}

unsigned processors_for_memory(unsigned usable, std::int64_t memory_bytes) {
  constexpr std::int64_t kBytesPerProcessor = 256 << 20;
  return static_cast<unsigned>(std::min<std::int64_t>(usable, 1 + memory_bytes / kBytesPerProcessor));
}

unsigned working_processors() { return processors_for_memory(usable_processors(), memory_of_this_process()); }

}  // namespace muir::server
