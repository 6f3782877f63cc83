#include "server/metadata/publishing/catch_up.h"

#include <algorithm>

namespace muir::server {
namespace {

bool is_behind(const PartitionRegistration& partition, NodeId broker) {
  const auto has = [broker](const Replicas& brokers) { return std::ranges::count(brokers, broker) > 0; };
  return has(partition.replicas) && !has(partition.isr) && !has(partition.adding_replicas);
}

bool can_copy(const MetadataImage& image, const PartitionRegistration& partition, NodeId broker) {
  const BrokerRegistration* const registration = image.cluster.broker(broker);
  return partition.has_leader() && registration != nullptr &&
         registration->has_online_dir(partition.directory_of(broker));
}

}  // namespace

void CatchUp::begin(const MetadataImage& image) {
  const std::lock_guard lock(mutex_);
  for (const auto& [id, topic] : image.topics.by_id())
    for (const auto& [index, partition] : topic->partitions)
      if (is_behind(*partition, broker_)) pending_.emplace_back(id, index);
}

std::size_t CatchUp::replicas_to_copy(const MetadataImage& image,
                                      const std::function<bool(std::string_view topic)>& lacks_key) {
  const std::lock_guard lock(mutex_);
  std::size_t count = 0;
  std::erase_if(pending_, [&](const std::pair<Uuid, PartitionId>& key) {
    const PartitionRegistration* const partition = image.topics.find(key.first, key.second);
    if (partition == nullptr || !is_behind(*partition, broker_)) return true;
    if (lacks_key && lacks_key(image.topics.find(key.first)->name.name)) return false;
    if (can_copy(image, *partition, broker_) || (partition->has_leader() && is_on_replaced_disk(image, *partition)))
      ++count;
    return false;
  });
  return count > 0 && is_awaited(image) ? 0 : count;
}

// The metadata names the former directory until the broker has reported the new one.  That looks like a directory that
// is offline, but none is.  The same holds for a replica that left its ISR by reporting a lost directory.
bool CatchUp::is_on_replaced_disk(const MetadataImage& image, const PartitionRegistration& partition) const {
  const BrokerRegistration* const registration = image.cluster.broker(broker_);
  const Uuid directory = partition.directory_of(broker_);
  return registration != nullptr && registration->log_dirs.size() == log_dirs_ &&
         (directory == kLostDirectory || !is_reserved_directory(directory));
}

bool CatchUp::is_awaited(const MetadataImage& image) const {
  for (const auto& [id, topic] : image.topics.by_id()) {
    for (const auto& [index, partition] : topic->partitions) {
      if (partition->leader != broker_) continue;
      for (const NodeId other : partition->replicas) {
        const bool is_copying = is_behind(*partition, other) && can_copy(image, *partition, other);
        if (other > broker_ && is_copying && image.cluster.is_active(other)) return true;
      }
    }
  }
  return false;
}

}  // namespace muir::server
