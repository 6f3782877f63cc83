#pragma once

#include <atomic>
#include <functional>
#include <memory>
#include <string>
#include <string_view>

#include "server/broker/client/internal_client.h"
#include "server/broker/tiering/owned_store.h"
#include "server/broker/tiering/tiering_figures.h"
#include "server/broker/tiering/tiering_settings.h"
#include "server/kraft/channel/controller_channel.h"
#include "server/metadata/publishing/metadata_publisher.h"
#include "server/replica/directories/periodic.h"
#include "server/replica/partitions/hosted_replicas.h"
#include "server/runtime/log_rate_limiter.h"
#include "server/runtime/pool.h"
#include "server/runtime/troubles.h"
#include "storage/objects/segment_store.h"
#include "storage/raft/log_position.h"

namespace muir::server {

class CoordinatorPartitions;
class SharedKeys;

// The tenant whose share of threads and caches a transfer uses.  Empty for other topics.
struct TransferOwner {
  std::string tenant;
  std::shared_ptr<CpuOwner> budget;
};

// The parts of the broker that tiered storage uses.  They outlive it.  The functions are called on the first shard.
struct TieringDependencies {
  HostedReplicas& replicas;
  const MetadataPublisher& publisher;
  ControllerChannel& controller;
  std::shared_ptr<storage::SegmentStore> store;
  std::shared_ptr<OwnedStore> owned;
  const CoordinatorPartitions* groups = nullptr;
  std::optional<NodeDialer> metadata_dialer;  // For remote.log.metadata.manager.listener.name.
  SharedKeys* shared_keys = nullptr;          // Null without encryption at rest.
  std::function<Task<bool>()> pass_barrier;   // See MetadataLease.
  std::function<Task<void>()> write_log_starts;
  std::function<Task<storage::OffsetAndEpoch>(Epoch)> end_of_metadata_epoch;
  std::function<TransferOwner(const std::string& topic)> owner_of;
  // Called once for each attempt.  False postpones the upload to the next round.
  std::function<bool(const std::string& topic, std::uint64_t size_bytes)> may_upload;
};

// The state that all parts of Tiering share.
// Owner: the Tiering.  Used on the first shard, except `is_stopping`.
struct TieringContext {
  TieringContext(TieringDependencies dependencies, TieringSettings first_settings);

  Instant now() const { return shard.clock().now(); }
  std::int64_t wall_ms() const { return shard.clock().wall_ms(); }
  const MetadataImage& image() const;  // The partitions have applied it.  Valid until the caller suspends.
  InternalClient make_client(const NodeDialer& dialer, bool uses_metadata_listener = false) const;

  void count(const std::string& topic, std::uint64_t TieringCounts::* counter, std::uint64_t amount = 1);
  // Logs a failure, unless there are too many, and reports it as a trouble of `job`.
  void warn(std::optional<Job> job, std::string_view event, const storage::RemotePartition& partition,
            std::string_view error);

  // Runs a call of the store on `pool`, in the queue and at the cost of `owner`, and returns its result.
  template <class F, class R = std::invoke_result_t<F&>>
  Task<R> transfer(Pool& pool, TransferOwner owner, F work) const {
    R result;
    const std::function<void()> job = [&] { result = work(); };
    const std::chrono::nanoseconds time = co_await pool.run_for(owner.budget.get(), job);
    if (owner.budget) owner.budget->charge(time, now());
    co_return result;
  }

  const TieringDependencies broker;
  TieringSettings settings;
  Shard& shard;
  Periodic pauses;
  TaskGroup& tasks = shard.tasks();
  TieringFigures figures;  // Without the levels.
  LogRateLimiter warnings;
  bool is_owner = false;  // As the store has said last.
  std::atomic<bool> is_stopping{false};
};

inline std::string subject_of(const storage::RemotePartition& partition) {
  return partition.topic + "-" + std::to_string(partition.partition.value);
}

inline PartitionKey key_of(const storage::RemotePartition& partition) {
  return {partition.topic_id, partition.partition};
}

}  // namespace muir::server
