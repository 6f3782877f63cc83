#pragma once

#include <string>

#include "server/metadata/metadata_publisher.h"
#include "server/replica/partitions/hosted_replicas.h"
#include "server/replica/partitions/internal_consumer.h"
#include "server/replica/partitions/internal_producer.h"
#include "server/transport/node_clients.h"

namespace muir::server {

// Reads and appends the batches of __muir_tenants at its leader: directly if that is this broker, otherwise by Fetch
// and Produce on the inter-broker listener.  It repeats nothing.  Failures are texts for the log.
// Owner: the TenantStore, on the first shard.
class TenantTopic {
 public:
  using Read = InternalConsumer::Read;

  // The references outlive this object.
  TenantTopic(NodeId self, std::string listener, const MetadataPublisher& metadata, HostedReplicas& replicas,
              const NodeDialer& dialer);

  // Returns the id of the topic, or the zero id while it does not exist.
  Uuid id() const;
  bool is_led_here() const;

  // Returns committed batches.  With `waits`, it waits a moment if there are none.
  Task<BasicResult<Read, std::string>> read(Offset from, bool waits);

  // Returns the offset for a special timestamp of ListOffsets.
  Task<BasicResult<Offset, std::string>> list_offset(std::int64_t timestamp);

  // Returns the offset after the batch, when that is committed.
  Task<BasicResult<Offset, std::string>> append(OwnedBytes batch);

  // Fails the requests to other brokers, also later ones.
  void close();

 private:
  NodeId leader() const;

  const NodeId self_;
  const std::string listener_;
  const MetadataPublisher& metadata_;
  InternalConsumer consumer_;  // Separate connections, because a waiting Fetch would hold up other requests.
  InternalConsumer lookups_;
  InternalProducer producer_;
};

}  // namespace muir::server
