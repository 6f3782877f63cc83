#include "server/metadata/image/changed_partitions.h"

namespace muir::server {

std::vector<ChangedPartition> changed_partitions(const TopicImage* before, const TopicImage& after) {
  std::vector<ChangedPartition> changed;
  const TopicImage none;
  const auto& earlier = (before != nullptr ? *before : none).partitions;
  auto then = earlier.begin();
  for (const auto& [index, now] : after.partitions) {
    while (then != earlier.end() && then->first < index) ++then;
    if (then == earlier.end() || then->first != index) {
      changed.push_back({index, nullptr, &*now});
    } else if (then->second != now) {
      changed.push_back({index, &*then->second, &*now});
    }
  }
  return changed;
}

}  // namespace muir::server
