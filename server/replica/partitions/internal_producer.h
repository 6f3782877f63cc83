#pragma once

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <variant>

#include "server/metadata/metadata_image.h"
#include "server/replica/partitions/hosted_replicas.h"
#include "server/transport/node_clients.h"
#include "wire/codec/error_code.h"

namespace muir::server {

// Appends the broker's own batches to a partition with acks=all: directly if this broker is the leader, otherwise by a
// Produce request.  It does not retry.
//
// Owner: a component on the shard of the dialer, which closes it before the shard stops.
class InternalProducer {
 public:
  struct Settings {
    storage::AppendOrigin origin = storage::AppendOrigin::client;  // For appends on this broker.
    std::chrono::milliseconds commit_timeout{30'000};
    std::chrono::milliseconds response_timeout{35'000};  // Longer than commit_timeout.
    std::optional<std::int16_t> version_max;             // Of Produce.
    bool tries_fenced_leader = false;
  };

  // A partition, and the metadata in which its leader is looked up.
  struct Destination {
    const MetadataImage& image;
    NodeId self;
    std::string_view listener;  // The inter-broker listener.
    const TopicImage& topic;
    PartitionId partition;
  };

  struct Failure {
    enum class Cause : std::uint8_t {
      no_leader,       // The metadata has no address of a leader.  Nothing was sent.
      rejected,        // The leader did not append or did not commit the batch.
      unreachable,     // The request failed.  The batch may have been appended.
      empty_response,  // The response has no partition.
    };

    Cause cause;
    std::variant<wire::ErrorCode, Error> reason;  // An Error if this broker is the leader.
    std::string message;                          // For the log.

    // Returns the error code that a Kafka client would get.
    wire::ErrorCode code() const;
  };
  using Produced = BasicResult<Offset, Failure>;

  // `replicas` outlives the producer.
  InternalProducer(HostedReplicas& replicas, NodeDialer dialer, const Settings& settings);

  // Returns the offset after `batch` when it is committed.  `batch` is one valid batch and outlives the task.  The
  // references in `destination` are used only until the task first suspends.
  Task<Produced> produce(Destination destination, MutableByteView batch);

  // Fails the requests to other brokers, also later ones.
  void close() { clients_.close(); }

 private:
  Task<Result<Offset>> append(Partition& partition, MutableByteView batch) const;
  Task<Produced> send(NodeClient& leader, Destination destination, ByteView batch) const;

  HostedReplicas& replicas_;
  const Settings settings_;
  NodeClients clients_;
};

}  // namespace muir::server
