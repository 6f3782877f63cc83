#pragma once

#include <vector>

#include "server/metadata/image/topics_image.h"

namespace muir::server {

// A partition that differs between two images.  The pointers are valid as long as these.
struct ChangedPartition {
  PartitionId index;
  const PartitionRegistration* before;  // Null if the partition is new.
  const PartitionRegistration* after;
};

// Returns the partitions of `after` that are new or differ from those of `before`, in order.  `before` is the same
// topic in an earlier image, or null.  Does not read the partitions that both images share.
std::vector<ChangedPartition> changed_partitions(const TopicImage* before, const TopicImage& after);

}  // namespace muir::server
