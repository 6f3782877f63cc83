#pragma once

#include <algorithm>
#include <atomic>

#include "server/metadata/image/metadata_image.h"
#include "server/metadata/image/supported_features.h"
#include "server/transport/node_address.h"
#include "storage/replication/registration.h"
#include "wire/base/locked_pointer.h"
#include "wire/base/published_value.h"

namespace muir::server {

// What the newest metadata says about brokers, for the leaders of all shards.  Set on the manager's shard, asked on
// any.  Only image() takes a lock.
class ImageLiveness final : public storage::BrokerLiveness {
 public:
  void set(MetadataImagePtr image) {
    cluster_.set(image ? image->cluster : ClusterImage());
    image_.store(std::move(image));
  }
  MetadataImagePtr image() const { return image_.load(); }

  // The epoch that the controller gave to this process, or -1 before that.  The metadata does not tell it: there the id
  // of this broker may belong to another process (KIP-903).
  std::int64_t own_epoch() const { return own_epoch_; }
  void set_own_epoch(std::int64_t epoch) { own_epoch_ = epoch; }

  std::optional<std::int64_t> alive_broker_epoch(NodeId broker) const override {
    const auto* registration = cluster_.get().broker(broker);
    if (registration == nullptr || registration->is_fenced) return std::nullopt;
    return registration->epoch;
  }

  // Returns where a broker listens, or nothing if it is not registered or has no such listener.
  std::optional<NodeAddress> address_of(NodeId broker, std::string_view listener) const {
    const auto* registration = cluster_.get().broker(broker);
    const NodeEndpoint* endpoint = registration == nullptr ? nullptr : registration->listener(listener);
    if (endpoint == nullptr) return std::nullopt;
    return NodeAddress{endpoint->host, endpoint->port};
  }

  // Returns whether a broker has registered with a key source.  `epoch` names one registration; -1 is the latest.
  bool can_encrypt(NodeId broker, std::int64_t epoch) const {
    const auto* registration = cluster_.get().broker(broker);
    if (registration == nullptr || (epoch >= 0 && epoch != registration->epoch)) return false;
    return registration->features.contains(kEncryptionFeature);
  }

  // Returns whether the ISR of a partition has one replica, and an eligible leader (KIP-966) runs.
  bool has_only_eligible_successors(const PartitionKey& key) const {
    const MetadataImagePtr image = image_.load();
    const PartitionRegistration* const partition = image ? image->topics.find(key.topic_id, key.partition) : nullptr;
    return partition != nullptr && partition->isr.size() == 1 &&
           std::ranges::any_of(partition->elr, [&image](NodeId id) { return image->cluster.is_active(id); });
  }

  bool is_shutting_down(NodeId broker) const override {
    const auto* registration = cluster_.get().broker(broker);
    return registration != nullptr && registration->is_in_controlled_shutdown;
  }

 private:
  LockedPointer<MetadataImage> image_;
  PublishedValue<ClusterImage> cluster_;
  std::atomic<std::int64_t> own_epoch_{-1};
};

}  // namespace muir::server
