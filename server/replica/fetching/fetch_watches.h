#pragma once

#include <atomic>
#include <cstddef>
#include <memory>
#include <optional>
#include <span>
#include <unordered_map>
#include <vector>

#include "server/replica/fetching/fetch_partition.h"
#include "server/replica/fetching/fetch_wait.h"
#include "server/replica/partitions/partition_read.h"
#include "server/replica/partitions/partition_watch.h"
#include "server/runtime/shard.h"

namespace muir::server {

class HomeWatches;
class MovedSlots;
class Partition;

// The shards that have partitions, and the watches there whose fetch has ended on another shard.  Only the shard of a
// partition may remove a watch.  It does so at its next read, so that the end of a fetch sends no message.
// Owner: the Fetcher, which destroys it when the shards no longer run.  Any shard may call abandon().
class WatchHomes {
 public:
  explicit WatchHomes(std::vector<Shard*> shards) : shards_(std::move(shards)), abandoned_(shards_.size()) {}
  WatchHomes(const WatchHomes&) = delete;
  WatchHomes& operator=(const WatchHomes&) = delete;
  ~WatchHomes();

  std::size_t size() const { return shards_.size(); }
  void abandon(std::size_t home, std::unique_ptr<HomeWatches> watches);
  // Called on that shard.
  void free_abandoned(std::size_t home);

 private:
  struct alignas(64) Stack {
    std::atomic<HomeWatches*> top{nullptr};
  };

  const std::vector<Shard*> shards_;
  std::vector<Stack> abandoned_;
};

// The watches of one fetch or session on the partitions of one shard.  Each reports one move that is news
// for its reader, and then ends.
// Owner: a FetchWatches; used only on the shard of the partitions.
class HomeWatches {
 public:
  HomeWatches(WatchHomes& homes, std::size_t home, std::shared_ptr<MovedSlots> moved)
      : homes_(homes), home_(home), moved_(std::move(moved)) {}
  HomeWatches(const HomeWatches&) = delete;
  HomeWatches& operator=(const HomeWatches&) = delete;
  ~HomeWatches();

  // Reports the first move of `partition` since `read`, at once if there was one.  While a follower is idle, each
  // request of its session counts as a fetch of this partition.
  void watch(const FetchPartition& wanted, Partition& partition, const PartitionRead& read, const FetchReader& reader);

  // Ends the watch of a slot.  Returns whether it was that of a follower which has been idle until now.
  bool end(FetchSlotId slot);
  // Ends the watches of these slots, as far as there are any, and frees them.
  void forget(std::span<const FetchSlotId> slots);

  // As WatchHomes::free_abandoned(), for the shard of these watches.
  void free_abandoned() { homes_.free_abandoned(home_); }

 private:
  friend class WatchHomes;

  struct Watch final : PartitionWatch {
    void partition_moved() override;
    bool outlasts(Move move) override;
    void report_progress() const;

    HomeWatches* owner = nullptr;
    Partition* partition = nullptr;  // Valid while the watch is linked or is being notified.
    FetchSlotId slot = 0;
    Offset fetch_offset;
    NodeId idle_follower = kNoNode;
    std::optional<Move> outlasted;  // This move does not let the fetch respond.
    bool is_listed = false;         // A new high watermark has been reported without waking the fetch.
  };

  WatchHomes& homes_;
  const std::size_t home_;
  const std::shared_ptr<MovedSlots> moved_;
  std::unordered_map<FetchSlotId, Watch> watches_;
  HomeWatches* next_abandoned_ = nullptr;
};

// Tells a fetch, or the fetches of a session one after another, which partitions have moved since they were read.
// A move is listed before any client can learn of it.  It costs a message only if a fetch waits on another shard.
// Owner: the request in progress, or else its session; used on their shard.
class FetchWatches {
 public:
  // `homes` outlives this object.
  explicit FetchWatches(WatchHomes& homes);
  FetchWatches(const FetchWatches&) = delete;
  FetchWatches& operator=(const FetchWatches&) = delete;
  ~FetchWatches();

  // Returns the watches that are to be used on a shard.
  HomeWatches& on(std::size_t home);
  bool has_any_on(std::size_t home) const { return by_home_[home] != nullptr; }

  // Records that a request came at `time`, and that the watches which it changes or forgets have ended.
  void note_request(Instant time);

  // Returns the slots that have moved since the last call, each once.  They stay valid until the next call.
  std::span<const FetchSlotId> take_moved();
  // Waits as FetchWait::wait_until() does, until take_moved() may have a slot that lets the fetch respond.
  Task<bool> wait_for_move(FetchWait& wait, Instant deadline);

 private:
  WatchHomes& homes_;
  const std::shared_ptr<MovedSlots> moved_;
  std::vector<std::unique_ptr<HomeWatches>> by_home_;
  std::vector<FetchSlotId> taken_;
};

}  // namespace muir::server
