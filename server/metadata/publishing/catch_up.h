#pragma once

#include <cstddef>
#include <functional>
#include <mutex>
#include <utility>
#include <vector>

#include "server/metadata/image/metadata_image.h"

namespace muir::server {

// Follows the replicas of a broker from its start until each has been in sync once, for the readiness check.  Replicas
// that it gets later, or that fall behind later, do not count.  Neither do those that a reassignment adds, which no
// write depends on.  Owner: the AdminListener.  May be used on any thread.
class CatchUp {
 public:
  // `log_dirs` is the number of the configured ones.
  CatchUp(NodeId broker, std::size_t log_dirs) : broker_(broker), log_dirs_(log_dirs) {}

  // `image` is that of the end of the start.
  void begin(const MetadataImage& image);

  // Returns how many replicas the broker has to copy before it is ready.  Those without a leader, in an offline
  // directory or without their tenant's key cannot be copied, so they do not count meanwhile.
  //
  // Kubernetes may make a pod unreachable until it is ready, so two brokers must not wait for each other.  The result
  // is therefore 0 while a running broker with a higher id has to copy from this one.
  std::size_t replicas_to_copy(const MetadataImage& image,
                               const std::function<bool(std::string_view topic)>& lacks_key = {});

 private:
  bool is_on_replaced_disk(const MetadataImage& image, const PartitionRegistration& partition) const;
  bool is_awaited(const MetadataImage& image) const;

  const NodeId broker_;
  const std::size_t log_dirs_;
  std::mutex mutex_;
  std::vector<std::pair<Uuid, PartitionId>> pending_;
};

}  // namespace muir::server
