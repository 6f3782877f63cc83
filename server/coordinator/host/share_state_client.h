#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <vector>

#include "server/coordinator/share_state/share_state_command.h"
#include "server/metadata/publishing/metadata_subscriber.h"
#include "wire/base/task.h"

namespace muir::server {

class MetadataCache;
class NodeDialer;
class Shard;
class ShareCoordinator;
struct BrokerConfig;

// Reads and writes the state of share partitions at their share coordinators, on this broker or another one.  Calls
// that run at the same time share requests.  It creates __share_group_state if that does not exist.
//
// An operation is repeated for 25 seconds while its coordinator is missing, moving, loading or unreachable.
// It then fails with COORDINATOR_NOT_AVAILABLE, NOT_COORDINATOR, COORDINATOR_LOAD_IN_PROGRESS or NETWORK_EXCEPTION, and
// may have taken effect.  Every operation fails with UNKNOWN_TOPIC_OR_PARTITION if the partition does not exist.
//
// The operations may be called on any data shard, and end on that shard.  All other functions are called on the first
// shard.  Owner: the broker.
class ShareStateClient final : public MetadataSubscriber {
 public:
  // All of these outlive the client.
  struct Dependencies {
    const std::vector<Shard*>& shards;
    const MetadataCache& metadata;
    ShareCoordinator& local;
    std::function<NodeDialer(Shard&)> make_dialer;
    std::function<Task<void>()> create_topic;  // Called on the first shard.  Begins to create __share_group_state.
  };

  ShareStateClient(const BrokerConfig& config, Dependencies dependencies);
  ~ShareStateClient();

  // Returns the state epoch, the start offset and the batches, which are sorted and disjoint.  Fences leaders with a
  // lower epoch.  Fails with FENCED_LEADER_EPOCH, or with INVALID_REQUEST if the state is not initialized.
  Task<ShareStateResult> read(SharePartitionKey key, std::int32_t leader_epoch);

  // Merges `update` into the state: the start offset never moves back, and where batches overlap, the higher delivery
  // count wins, then the higher delivery state.  Fails as read(), and with FENCED_STATE_EPOCH.
  Task<ShareStateResult> write(SharePartitionKey key, ShareState update);

  // Runs many operations within the time limit of one, and sets their results.  `initialize` replaces a state with an
  // empty one, and fails with FENCED_STATE_EPOCH if the stored epoch is greater.  `read_summary` returns a state
  // without its batches, with start offset -1 if there is none.  `remove` also succeeds if there is none.
  Task<void> run_all(std::vector<ShareStateCommand>& commands);

  // Fails the requests in progress to brokers that were fenced.
  Task<void> apply(MetadataImagePtr image, const MetadataChanges& changes) override;

  // Ends every wait.  Later operations are tried only on this broker, and only once.
  Task<void> stop();
  // Waits for the background tasks.  Called after stop().
  Task<void> close();

 private:
  class OnShard;

  OnShard& here() const;

  const Dependencies dependencies_;
  std::vector<std::unique_ptr<OnShard>> on_shards_;
};

}  // namespace muir::server
