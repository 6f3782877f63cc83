#pragma once

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>

#include "server/replica/partitions/hosted_replicas.h"
#include "server/replica/partitions/internal_producer.h"
#include "server/transport/node_clients.h"

namespace muir::server {

// Reads a partition at its leader for the broker itself: directly if this broker is the leader, otherwise by requests.
// It does not retry.  Failures are texts for the log.
//
// Owner: a component on the shard of the dialer, which closes it before the shard stops.
class InternalConsumer {
 public:
  // Its references are used only until a task first suspends.
  using Source = InternalProducer::Destination;
  template <class T>
  using Outcome = BasicResult<T, std::string>;

  struct Settings {
    std::chrono::milliseconds timeout{5'000};
    bool checks_leader_epoch = false;  // Makes a broker with other metadata reject the request.
  };

  struct Read {
    OwnedBytes batches;  // The last one may be incomplete.
    Offset high_watermark;
    bool is_out_of_range = false;
  };

  // `replicas` outlives the consumer.
  InternalConsumer(HostedReplicas& replicas, NodeDialer dialer, const Settings& settings);

  // Returns committed batches.  Waits up to `wait` if there are none.
  Task<Outcome<Read>> read(Source source, Offset from, std::chrono::milliseconds wait);

  // Returns the offset for a special timestamp of ListOffsets, or -1.  A new leader tells the latest offset only when
  // its high watermark has caught up.
  Task<Outcome<Offset>> list_offset(Source source, std::int64_t timestamp);

  // Returns where `epoch` ends in the log of the leader, which is another broker.
  Task<Outcome<storage::EpochEnd>> epoch_end(Source source, Epoch epoch);

  // Fails the requests to other brokers, also later ones.
  void close() { clients_.close(); }

 private:
  struct Leader {
    PartitionKey key;
    std::string topic;
    std::optional<Epoch> epoch;
    bool is_here = false;
    NodeClient* client = nullptr;  // Null if the leader is here or unknown.
  };

  Leader leader_of(const Source& source);

  HostedReplicas& replicas_;
  const Settings settings_;
  NodeClients clients_;
};

}  // namespace muir::server
