#pragma once

#include <atomic>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <span>
#include <vector>

#include "server/replica/following/follower_session.h"
#include "server/replica/partitions/partition.h"
#include "server/runtime/metrics/shard_metrics.h"
#include "wire/schema/fetch_response.h"

namespace muir::server {

// The partitions of one shard that follow the same leader.  It decides what they request, and appends what arrives.
//
// One LeaderFetcher at a time sends their requests: the one that all shards share, or that of this shard while the
// responses are large (ADR 140).  Owner: the FollowerFetchers of the shard; used there, except for is_due().
class FollowedPartitions {
 public:
  // So many responses in a row with kLargeBytes for this shard get it a fetcher of its own, until none has come for
  // kOwnFetcherKept.
  static constexpr int kLargeInARow = 4;
  static constexpr std::size_t kLargeBytes = 64 << 10;
  static constexpr std::chrono::seconds kOwnFetcherKept{60};

  // Tells a fetcher that there are partitions to request.
  struct Notice {
    std::uint64_t assignment = 0;  // Counts the changes of the fetcher, so that a late notice can be ignored.
    std::size_t moved = 0;
    bool has_new = false;
    bool is_urgent = false;  // Producers wait for a new partition.
  };

  struct Host {
    Shard& shard;
    Shard& shared_fetcher;
    NodeId self;
    NodeId leader;
    std::chrono::milliseconds backoff;
    std::function<void(Shard& of_fetcher, FollowedPartitions&, Notice)> notify;
  };

  struct Update {
    std::vector<std::pair<PartitionKey, std::optional<FollowerSession::Wanted>>> changes;  // Nothing: not requested.
    Instant end_of_delay = Instant::max();
    std::vector<FetcherMetrics::Lag> lags;
    std::size_t failed = 0;
    bool is_empty = true;
    bool has_left = false;  // For the other fetcher.
  };

  // The part of a response for one partition.
  struct Fetched {
    PartitionKey key;
    const wire::FetchResponse::PartitionData* data = nullptr;
    Epoch leader_epoch;  // In which it was requested.

    bool is_append() const;
  };

  using ListOffset = std::function<Task<Result<Offset>>(const TopicIdPartition&, Epoch, std::int64_t timestamp)>;

  explicit FollowedPartitions(Host host) : host_(std::move(host)), fetcher_(&host_.shared_fetcher) {}

  Shard& shard() const { return host_.shard; }

  // Copies the partition until it follows another leader, or none.
  void add(std::shared_ptr<Partition> partition);
  void close() { is_closed_ = true; }

  // The fetcher calls the following functions between its requests, one at a time.
  // Returns whether update() may have changes.
  bool is_due() const { return is_due_.load(); }
  Task<void> update(Update& update);
  // `fetched` has only appends, or none.  Returns whether the next request has to open a new session.
  Task<bool> take(std::span<const Fetched> fetched, const ListOffset& list_offset);

 private:
  // A partition that is not fetched for a while, after an error or because of a throttle.
  struct Delay {
    Instant until{};
    std::chrono::milliseconds length{0};
  };

  struct Followed final : PartitionWatch {
    void partition_moved() override { owner->note_move(partition->id().key); }

    FollowedPartitions* owner = nullptr;
    std::shared_ptr<Partition> partition;
    std::optional<Epoch> requested_epoch;
  };

  void note_move(const PartitionKey& key);
  void change_fetcher(Shard& fetcher, Update& update);
  std::optional<FollowerSession::Wanted> wanted_of(const PartitionKey& key, Instant now);
  Task<void> discard_damaged_records();
  Task<void> take_each(std::span<const Fetched>& left, const ListOffset& list_offset);
  Task<void> take_one(const Fetched& fetched, const ListOffset& list_offset);
  void delay(const PartitionKey& key, std::chrono::milliseconds length_min);

  const Host host_;
  Shard* fetcher_;
  std::uint64_t assignment_ = 0;
  int large_in_a_row_ = 0;
  std::size_t small_in_a_row_ = 0;
  Instant has_own_fetcher_until_{};
  std::atomic<bool> is_due_{false};
  std::set<PartitionKey> moved_;  // The session may not have their present position.
  std::map<PartitionKey, Followed> partitions_;
  std::map<PartitionKey, Delay> delayed_;
  std::map<PartitionKey, std::int64_t> lags_;  // In records, of the partitions that are behind.
  std::set<PartitionKey> failed_;              // Their last records could not be appended.
  std::set<PartitionKey> damaged_;             // They have left the ISR to copy records again.
  bool needs_new_session_ = false;
  bool is_closed_ = false;
};

}  // namespace muir::server
