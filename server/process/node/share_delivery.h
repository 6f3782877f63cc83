#pragma once

#include "server/broker/share/dead_letter_queue.h"
#include "server/broker/share/share_partition.h"
#include "server/broker/share/share_partitions.h"
#include "server/broker/share/share_services.h"
#include "server/process/start/shared_server.h"

namespace muir::server {

// The part of a broker that delivers records to share groups: its share partitions and their dead-letter queue.
// Owner: the BrokerServer.  Its tasks run on the first shard.
class ShareDelivery final : private SharePartitionHost {
 public:
  // Adds its parts to `services`, and uses their state client.  All references outlive this object.
  ShareDelivery(SharedServer& shared, HostedReplicas& replicas, const GroupCluster& cluster,
                ControllerChannel& controller, ShareServices& services, std::function<NodeDialer(Shard&)> make_dialer);

  // Completes the waiting fetches, and writes nothing more.
  Task<void> stop();
  // Waits for the background tasks.  Called after the last request.
  Task<void> close() { return partitions_.close(); }

 private:
  ShareGroupSettings settings_of(std::string_view group_id) const override;
  Task<ShareStateResult> read_state(SharePartitionKey key, std::int32_t leader_epoch) override;
  Task<ShareStateResult> write_state(SharePartitionKey key, ShareState update) override;
  Task<std::optional<Offset>> write_dead_letters(std::string group_id, std::shared_ptr<Partition> source,
                                                 std::vector<DeadLetters> letters) override;

  const GroupCluster& cluster_;
  const ShareServices& services_;
  DeadLetterQueue dead_letters_;
  SharePartitions partitions_;
};

}  // namespace muir::server
