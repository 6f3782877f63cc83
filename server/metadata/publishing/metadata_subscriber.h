#pragma once

#include "server/metadata/image/metadata_changes.h"
#include "server/metadata/image/metadata_image.h"
#include "wire/base/task.h"

namespace muir::server {

// A part of the broker that applies changes of the cluster's metadata.  Called on the first shard, before requests see
// the image: when apply() ends, the part has done what the image requires.  `changes` outlives the task.
class MetadataSubscriber {
 public:
  virtual Task<void> apply(MetadataImagePtr image, const MetadataChanges& changes) = 0;

 protected:
  ~MetadataSubscriber() = default;
};

}  // namespace muir::server
