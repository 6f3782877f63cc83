#pragma once

#include <memory>
#include <vector>

#include "server/metadata/image/metadata_image.h"
#include "server/runtime/shard.h"

namespace muir::server {

// The newest metadata image of each shard.  A shard reads and replaces only its own entry, so that a request sees the
// cluster at one offset, the same as the partitions of its shard.
class MetadataCache {
 public:
  explicit MetadataCache(std::size_t shards) : images_(shards, std::make_shared<MetadataImage>()) {}

  // Both functions run on the shard that owns the entry.
  const MetadataImagePtr& image() const { return images_[Shard::current()->id().value]; }
  void publish(MetadataImagePtr image) { images_[Shard::current()->id().value] = std::move(image); }

 private:
  std::vector<MetadataImagePtr> images_;
};

}  // namespace muir::server
