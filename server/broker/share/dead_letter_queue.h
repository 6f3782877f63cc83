#pragma once

#include <atomic>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "server/broker/client/internal_client.h"
#include "server/broker/share/dead_letter_batch.h"
#include "server/broker/share/dead_letter_topic.h"
#include "server/replica/partitions/hosted_replicas.h"
#include "server/tenancy/tenant/tenant_cache.h"
#include "wire/codec/error_code.h"

namespace muir::server {

// Writes the records that share groups could not process to their dead-letter topics (KIP-1191), on this broker or
// another one, and creates these topics.
// Owner: the broker.  write() is called on the shard of the source partition.
class DeadLetterQueue {
 public:
  // All of these outlive the queue.
  struct Dependencies {
    HostedReplicas& replicas;
    const GroupCluster& cluster;
    ControllerChannel& controller;
    Pool& pool;
    std::function<NodeDialer(Shard&)> make_dialer;
  };

  explicit DeadLetterQueue(Dependencies dependencies);

  // Makes the queue apply the names and limits of tenants.  Called before the shards run.
  void serve_tenants(const TenantCache& tenants) { tenants_ = &tenants; }

  // Writes the first of `letters`, which is not empty, as one batch with acks=all.  Returns the offset below which they
  // are finished.  As in Kafka, letters that cannot be written are finished too, so that the group can continue: at
  // once if the settings are wrong, and otherwise after a minute of retries.  This is logged. Returns nothing if the
  // broker stops or no longer leads `source`.
  Task<std::optional<Offset>> write(std::string group_id, std::shared_ptr<Partition> source,
                                    std::vector<DeadLetters> letters);

  // Ends every write soon.  Called on the first shard.
  Task<void> stop();

 private:
  Task<DeadLetterResult<Offset>> write_once(const std::string& group_id, Partition& source,
                                            const std::vector<DeadLetters>& letters);
  DeadLetterResult<TenantSet::TenantPtr> tenant_of(std::string_view group_id) const;
  Task<DeadLetterResult<>> produce(const DeadLetterTopic& topic, PartitionId partition, MutableByteView batch);

  const Dependencies dependencies_;
  const TenantCache* tenants_ = nullptr;                    // Null if the broker has no tenants.
  std::vector<std::unique_ptr<InternalClient>> producers_;  // By shard, used there.
  std::atomic<bool> is_stopped_{false};
};

}  // namespace muir::server
