#include "server/config/machine/memory_share.h"

#include <algorithm>
#include <fstream>

#include "server/config/machine/control_group.h"

namespace muir::server {
namespace {

constexpr std::int64_t kMemoryUnknown = std::int64_t{1} << 30;
constexpr std::int64_t kDecompressedBytesMax = std::int64_t{256} << 20;

std::optional<std::int64_t> machine_memory(const std::string& root) {
  std::ifstream file(root + "/proc/meminfo");
  std::string name, unit;
  std::int64_t kibibytes = 0;
  while (file >> name >> kibibytes) {
    if (name == "MemTotal:") return kibibytes * 1024;
    std::getline(file, unit);
  }
  return std::nullopt;
}

}  // namespace

std::optional<std::int64_t> memory_limit(const std::string& root) {
  std::optional<std::int64_t> least = machine_memory(root);
  for (const char* const file : {"memory.max", "memory.high"}) {  // Above the second, the kernel stalls the process.
    const auto limit = least_in_groups(root, "memory", file, "memory.limit_in_bytes");
    if (limit) least = std::min(*limit, least.value_or(*limit));
  }
  return least;
}

std::int64_t memory_of_this_process() {
  static const std::int64_t kBytes = memory_limit("").value_or(kMemoryUnknown);
  return kBytes;
}

std::int64_t decompressed_bytes_max_by_default() {
  return std::min(kDecompressedBytesMax, memory_of_this_process() / 8);
}

}  // namespace muir::server
