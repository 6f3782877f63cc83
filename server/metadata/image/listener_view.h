#pragma once

#include <cstdint>
#include <string_view>
#include <vector>

#include "server/metadata/image/metadata_image.h"

namespace muir::server {

// The cluster as the clients of one listener see it.  For them, brokers that are fenced or do not have this listener do
// not exist.
class ListenerView {
 public:
  ListenerView(const MetadataImage& image, std::string_view listener) : image_(image), listener_(listener) {}

  // Returns the endpoint of broker `id` on this listener; null if it is fenced, unknown or does not have it.
  const NodeEndpoint* alive_endpoint(NodeId id) const;

  // Returns the endpoint of broker `id` on this listener, whether it is fenced or not.
  const NodeEndpoint* endpoint(NodeId id) const;

  // Returns the replicas that are fenced, without this listener, or in a directory that is offline.
  std::vector<std::int32_t> offline_replicas(const PartitionRegistration& partition) const;

  // Returns those of `replicas` that are alive on this listener.
  std::vector<std::int32_t> alive(const Replicas& replicas) const;

  // Returns the smallest id of an unfenced broker, which clients get as the "controller"; -1 if there is none.
  std::int32_t any_alive_broker() const;

 private:
  const MetadataImage& image_;
  std::string_view listener_;
};

}  // namespace muir::server
