#pragma once

#include <chrono>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "server/coordinator/host/broker_calls.h"
#include "server/coordinator/host/marker_writer.h"
#include "server/coordinator/host/transaction_calls.h"
#include "server/metadata/image/metadata_image.h"

namespace muir::server {

// How one shard reaches the leaders of partitions and the coordinators of other brokers.  Markers and verifications
// have separate connections, so that a marker that waits for replicas does not delay a Produce.
// Owner: the TransactionCoordinator; used only on its shard.
class TransactionChannels {
 public:
  struct Settings {
    NodeId self;
    std::string listener;  // inter.broker.listener.name
    std::chrono::milliseconds request_timeout{30'000};
    std::function<NodeDialer(Shard&)> make_dialer;
  };

  // `local` outlives this object.
  TransactionChannels(Shard& shard, const MarkerWriter& local, const Settings& settings);

  // Sends the marker to the leader of each partition, once, and returns a result for each.  A partition that `image`
  // does not contain gets UNKNOWN_TOPIC_OR_PARTITION.
  Task<PartitionErrors> write_markers(MetadataImagePtr image, TransactionMarker marker, const PartitionSet& partitions);

  // Asks the coordinator on another broker, once.  Fails with COORDINATOR_NOT_AVAILABLE if that broker is not alive.
  Task<PartitionErrors> verify(MetadataImagePtr image, NodeId coordinator, TransactionalProducer who,
                               const PartitionSet& partitions);

  // Fails the requests in progress to brokers that were fenced.
  void follow(const MetadataImage& image);

  // Fails all requests to other brokers, also later ones.
  void stop();
  Task<void> close();

 private:
  std::optional<NodeAddress> address_of(const MetadataImage& image, NodeId broker) const;

  const MarkerWriter& local_;
  const NodeId self_;
  const std::string listener_;
  BrokerCalls<MarkerCall> markers_;
  BrokerCalls<VerificationCall> verifications_;
};

}  // namespace muir::server
