#pragma once

#include <atomic>
#include <deque>
#include <memory>
#include <optional>
#include <type_traits>
#include <unordered_map>
#include <unordered_set>
#include <utility>
#include <vector>

#include <boost/intrusive/list.hpp>

#include "server/config/machine/shard_placement.h"
#include "server/errors/replica_errc.h"
#include "server/replica/directories/topic_id_partition.h"
#include "server/replica/partitions/partition.h"
#include "server/runtime/shard.h"

namespace muir::server {

// The partitions of one shard.  Owner: that shard; used there only.
class ShardReplicas {
 public:
  static constexpr std::size_t kRemovalsKeptMax = 4096;

  // Fails with kafka_storage_error if its directory has failed, not_leader_or_follower if it is somebody else's (or
  // will be here in a moment), unknown_topic_or_partition if the metadata that this shard has seen does not know it.
  Result<std::shared_ptr<Partition>> get(const PartitionKey& key) const;

  void host(std::shared_ptr<Partition> partition);
  // It is assigned here, but its log directory has failed.
  void mark_offline(const PartitionKey& key);
  // It is in the metadata, but not assigned here.
  void mark_remote(const PartitionKey& key);
  // It is no longer in the metadata.  Yields what was hosted, if anything.
  std::shared_ptr<Partition> forget(const PartitionKey& key);

  // Every partition that is hosted, in no order.
  std::vector<std::shared_ptr<Partition>> all() const;

  // Something of a partition is not any more what it was (PartitionHost::moved).
  void partition_moved(const Partition& partition);
  std::uint64_t moves() const { return moves_; }  // Equal numbers: no checkpoint would have changed.
  // Returns the hosted partitions that have moved or were added since moves() was `seen`.  Does not visit the others.
  std::vector<std::shared_ptr<Partition>> moved_since(std::uint64_t seen) const;
  // Returns the partitions that were removed since then, or nothing if these are more than kRemovalsKeptMax.
  std::optional<std::vector<PartitionKey>> removed_since(std::uint64_t seen) const;
  // Those whose logs have chores that time brings, and maybe some that had; each is told of once.
  std::vector<std::shared_ptr<Partition>> take_those_with_timed_chores();
  std::size_t size() const { return hosted_.size(); }

  // Returns whether a leader here needs the first fetch of this follower to commit records.  Only the last such
  // partition is remembered.  A need on another shard counts for kHurryTime, because a session can span shards.
  bool awaits_first_fetch_of(NodeId follower) const;
  // Notifies `watch` once, when that may have become true.
  void watch_for_awaited(NodeId follower, PartitionWatch& watch) { awaited_[follower].watches.add(watch); }

 private:
  friend class HostedReplicas;
  static constexpr std::chrono::milliseconds kHurryTime{1000};

  enum class Absence { remote, offline };

  struct Hosted : boost::intrusive::list_base_hook<boost::intrusive::link_mode<boost::intrusive::auto_unlink>> {
    std::shared_ptr<Partition> partition;
    std::uint64_t last_move = 0;
  };
  struct Removal {
    PartitionKey key;
    std::uint64_t move = 0;
  };

  struct AwaitedFollower {
    PartitionKey partition;
    PartitionWatches watches;
    Instant hurried_until{};
    Instant others_hurried_until{};
  };

  std::shared_ptr<Partition> remove(const PartitionKey& key);
  void note_awaited_followers(const Partition& partition);
  Task<void> hurry(NodeId follower);

  std::function<void(NodeId)> hurry_others_;  // Empty with one shard.
  std::unordered_map<PartitionKey, Hosted> hosted_;
  boost::intrusive::list<Hosted, boost::intrusive::constant_time_size<false>> by_last_move_;  // The newest is last.
  std::deque<Removal> removals_;                                                              // The newest is last.
  std::uint64_t last_dropped_removal_ = 0;
  std::unordered_map<PartitionKey, Absence> absent_;
  std::unordered_set<PartitionKey> with_timed_chores_;
  std::unordered_map<NodeId, AwaitedFollower> awaited_;
  std::uint64_t moves_ = 0;
};

// All partitions of this broker, each on its home shard.
// The shards outlive it; their number never changes.  May be asked on any thread; what a shard holds is touched there.
class HostedReplicas {
 public:
  explicit HostedReplicas(std::vector<Shard*> shards, const std::vector<ShardPlacement>& placement = {});

  // Partitions of one topic lie on neighbouring shards, so that a topic with as many partitions as shards uses all.
  Shard& home_of(const PartitionKey& key) const;
  std::size_t shard_index(const PartitionKey& key) const;

  const std::vector<Shard*>& shards() const { return shards_; }
  // Only on that shard.
  ShardReplicas& on(std::size_t shard_index) { return *replicas_[shard_index]; }
  ShardReplicas& at_home_of(const PartitionKey& key) { return on(shard_index(key)); }

  // A follower has sent a Fetch.  It rarely writes, so that the shards do not contend for the flag.
  void note_follower_fetch() {
    if (!has_follower_fetches_.load(std::memory_order_relaxed)) has_follower_fetches_ = true;
  }
  // Returns whether one has since the last call.
  bool take_follower_fetches() { return has_follower_fetches_.exchange(false); }

  // Runs `function`, which takes a Partition& and returns a Task of some Result, at the partition's home, and waits.
  // The partition lives until it has ended.  Fails as ShardReplicas::get() does.
  template <class F, class R = typename std::invoke_result_t<F&, Partition&>::value_type>
  Task<R> on_partition(PartitionKey key, F function) {
    co_return co_await call(home_of(key), [this, key, &function] { return at_home<F, R>(key, function); });
  }

 private:
  template <class F, class R>
  Task<R> at_home(PartitionKey key, F& function) {
    const auto partition = at_home_of(key).get(key);
    if (!partition) co_return partition.error();
    co_return co_await function(**partition);
  }

  void hurry_on_other_shards(NodeId follower);

  std::vector<Shard*> shards_;
  std::unordered_map<PartitionKey, std::size_t> placed_;
  std::vector<std::unique_ptr<ShardReplicas>> replicas_;
  std::atomic<bool> has_follower_fetches_{false};
};

}  // namespace muir::server
