#include "server/replica/fetching/fetch_round.h"

#include <algorithm>
#include <atomic>
#include <memory>
#include <utility>

#include <boost/container/small_vector.hpp>

#include "storage/log/segment/log_encryption.h"

namespace muir::server {
namespace {

using Items = boost::container::small_vector<FetchItem*, 8>;
using ItemsByHome = boost::container::small_vector<Items, 8>;

constexpr std::size_t kReadMicroseconds = 4;

// The items that satisfy `wanted`, by the index of their home shard.
template <class Predicate>
ItemsByHome by_home(const HostedReplicas& replicas, std::vector<FetchItem>& items, Predicate wanted) {
  ItemsByHome homes(replicas.shards().size());
  for (FetchItem& item : items)
    if (wanted(item)) homes[replicas.shard_index(item.key)].push_back(&item);
  return homes;
}

// The arguments of one round, which all its shards use.
struct Round {
  const FetchPlan& plan;
  std::span<const FetchSlotId> forgotten;
  bool is_first;
  // What they may still decrypt together.  With a limit for each shard, most of their work would be dropped.
  mutable std::atomic<std::int64_t> memory_left = static_cast<std::int64_t>(plan.memory_bytes_max);
};

// Takes up to `wanted` bytes of the memory of a round, and returns how many.
std::uint64_t take_memory(const Round& round, std::uint64_t wanted) {
  const auto most = static_cast<std::int64_t>(std::min<std::uint64_t>(wanted, storage::LogEncryption::kBytesAtOnce));
  std::int64_t left = round.memory_left, taken = 0;
  do {
    taken = std::clamp<std::int64_t>(left, 0, most);
  } while (!round.memory_left.compare_exchange_weak(left, left - taken));
  return static_cast<std::uint64_t>(taken);
}

std::uint64_t bytes_max_of(const FetchPartition& wanted) {
  return static_cast<std::uint64_t>(std::max(0, wanted.partition_max_bytes));
}

PartitionFetch fetch_of(const FetchPartition& wanted, std::uint64_t bytes_left, bool at_least_one_batch) {
  return {.fetch_offset = wanted.fetch_offset,
          .bytes_max = std::min(bytes_left, bytes_max_of(wanted)),
          .at_least_one_batch = at_least_one_batch,
          .current_leader_epoch = wanted.current_leader_epoch,
          .last_fetched_epoch = wanted.last_fetched_epoch,
          .follower_log_start = wanted.log_start_offset,
          .remote_wait = RemoteWait::never};
}

// With records, a partition is read by the next request anyway, and this one waits only if it needs more bytes.
bool needs_watch(const FetchPlan& plan, const PartitionRead& read) {
  if (read.records.size_bytes > 0) return plan.may_wait && plan.min_bytes > 1;
  return plan.may_wait || plan.has_session;
}

// One shard's part of a round.  On that shard; the fetch's own shard leaves `items` alone until it has ended.
Task<void> read_at_home(const Round& round, ShardReplicas& home, HomeWatches& watches, const Items& items) {
  const FetchPlan& plan = round.plan;
  watches.forget(round.forgotten);
  std::uint64_t bytes_left = plan.bytes_max;
  bool at_least_one_batch = true;
  TurnBudget budget;
  for (FetchItem* item : items) {
    if (budget.is_spent(kReadMicroseconds)) co_await budget.next();
    const bool was_idle = watches.end(item->wanted.slot);
    item->is_stale = false;
    item->answer.error = {};
    item->answer.read = {};
    const auto partition = home.get(item->key);
    if (!partition) {
      item->answer.error = partition.error();
      continue;
    }
    PartitionReader& reader = (*partition)->reader();
    PartitionFetch fetch = fetch_of(item->wanted, bytes_left, at_least_one_batch);
    fetch.counts_as_fetch = round.is_first;
    const bool decrypts = (*partition)->log().encryption() != nullptr && reader.has_to_read(fetch, plan.reader);
    if (decrypts) fetch.bytes_max = take_memory(round, fetch.bytes_max);
    Result<PartitionRead> read;
    if (reader.has_to_read(fetch, plan.reader)) {
      read = co_await reader.read(fetch, plan.reader);
    } else {
      read = reader.respond_without_records(fetch, plan.reader);
      if (read && was_idle && !round.is_first) read->is_idle = true;
      if (read && plan.may_wait) reader.update_offsets(*read);  // A follower may have moved the high watermark.
    }
    if (decrypts)
      round.memory_left += static_cast<std::int64_t>(fetch.bytes_max - (read ? read->records.size_bytes : 0));
    if (!read) {
      item->answer.error = read.error();
      continue;
    }
    if (needs_watch(plan, *read)) watches.watch(item->wanted, **partition, *read, plan.reader);
    item->answer.read = std::move(*read);
    if (item->answer.read.is_remote && plan.reader.follower != kNoNode) {
      item->answer.error = ReplicaErrc::offset_moved_to_tiered_storage;
      item->answer.read.last_stable_offset = kNoOffset;
    }
    const std::uint64_t bytes = item->answer.read.records.size_bytes;
    if (bytes > 0) at_least_one_batch = false;
    // Kafka fills the response with a part of the next batch, so the following partitions are not searched.
    const bool is_full = fetch.bytes_max == bytes_left && item->answer.read.readable_bytes > bytes_left;
    bytes_left -= is_full ? bytes_left : std::min(bytes, bytes_left);
  }
}

Task<void> read_there(const Round& round, std::size_t home, const Items& items) {
  HostedReplicas& replicas = *round.plan.replicas;
  HomeWatches& watches = round.plan.watches->on(home);
  co_await call(*replicas.shards()[home], [&] {
    watches.free_abandoned();
    return read_at_home(round, replicas.on(home), watches, items);
  });
}

// Removes the records that exceed a limit, except those of the first partition that has any.  Each shard, round and
// remote read has allowed one such partition of its own.  A later fetch returns the removed records.
void keep_within(const FetchPlan& plan, std::vector<FetchItem>& items) {
  std::uint64_t bytes_left = plan.bytes_max, memory_left = plan.memory_bytes_max;
  bool is_first = true;
  for (FetchItem& item : items) {
    storage::FileSlice& records = item.answer.read.records;
    if (records.size_bytes == 0) continue;
    const std::uint64_t memory_bytes = item.memory_bytes();
    const bool fits =
        records.size_bytes <= std::min(bytes_left, bytes_max_of(item.wanted)) && memory_bytes <= memory_left;
    if (!is_first && !fits) {
      records = {};
      item.is_stale = true;  // Read again if the fetch goes on.
      continue;
    }
    is_first = false;
    bytes_left -= std::min(records.size_bytes, bytes_left);
    memory_left -= std::min(memory_bytes, memory_left);
  }
}

Task<std::uint64_t> available_at_home(const FetchPlan& plan, std::size_t home, const Items& items,
                                      std::uint64_t min_bytes) {
  std::uint64_t bytes = 0;
  TurnBudget budget;
  for (const FetchItem* item : items) {
    if (bytes >= min_bytes) break;
    if (budget.is_spent(kReadMicroseconds)) co_await budget.next();
    const auto partition = plan.replicas->on(home).get(item->key);
    if (!partition) continue;
    const PartitionFetch fetch{.fetch_offset = item->wanted.fetch_offset, .only_locates = true};
    const auto read = co_await (*partition)->reader().read(fetch, plan.reader);
    if (read) bytes += available_bytes(item->wanted, *read, min_bytes);
  }
  co_return bytes;
}

Task<void> read_from_store(const FetchPlan& plan, FetchItem& item, PartitionFetch fetch) {
  const auto read_at = [&](Partition& partition) { return partition.reader().read(fetch, plan.reader); };
  auto read = co_await plan.replicas->on_partition(item.key, read_at);
  item.answer.error = read.error();
  item.answer.read = read ? std::move(*read) : PartitionRead();
}

}  // namespace

Task<void> read_stale(const FetchPlan& plan, std::vector<FetchItem>& items, bool first_round,
                      std::span<const FetchSlotId> forgotten) {
  const auto homes = by_home(*plan.replicas, items, [](const FetchItem& item) { return item.is_stale; });
  boost::container::small_vector<std::size_t, 1> used;
  for (std::size_t home = 0; home < homes.size(); ++home)
    if (!homes[home].empty() || (!forgotten.empty() && plan.watches->has_any_on(home))) used.push_back(home);
  const Round round{plan, forgotten, first_round};
  if (used.size() == 1) {  // By far the most frequent: nothing to wait for together.
    co_await read_there(round, used.front(), homes[used.front()]);
  } else {
    TaskGroup reads;
    for (const std::size_t home : used) reads.spawn("fetch read", read_there(round, home, homes[home]));
    co_await reads.close();
  }
  keep_within(plan, items);
}

Task<void> read_remote(const FetchPlan& plan, std::vector<FetchItem>& items) {
  const auto has_records = [](const FetchItem& item) { return item.answer.read.records.size_bytes > 0; };
  const RemoteWait wait = std::ranges::any_of(items, has_records) ? RemoteWait::once : RemoteWait::always;
  std::uint64_t bytes_left = plan.bytes_max, memory_left = plan.memory_bytes_max;
  bool is_first = true;
  TaskGroup reads;
  for (FetchItem& item : items) {
    if (std::min(bytes_left, memory_left) == 0 && !is_first) break;
    if (!has_records(item) && !item.awaits_store()) continue;
    PartitionFetch fetch = fetch_of(item.wanted, std::min(bytes_left, memory_left), std::exchange(is_first, false));
    fetch.remote_wait = wait;
    bytes_left -= std::min(bytes_left, has_records(item) ? item.answer.read.records.size_bytes : fetch.bytes_max);
    memory_left -= std::min(memory_left, has_records(item) ? item.memory_bytes() : fetch.bytes_max);
    if (item.awaits_store()) reads.spawn("remote read", read_from_store(plan, item, fetch));
  }
  co_await reads.close();
  keep_within(plan, items);
}

std::uint64_t available_bytes(const FetchPartition& wanted, const PartitionRead& read, std::uint64_t min_bytes) {
  if (read.has_later_segment) return min_bytes;
  return std::max(read.records.size_bytes, std::min(read.readable_bytes, bytes_max_of(wanted)));
}

Task<bool> has_backlog(const FetchPlan& plan, std::vector<FetchItem>& items, std::uint64_t min_bytes) {
  const auto homes = by_home(*plan.replicas, items, [](const FetchItem& item) { return !item.is_refused; });
  std::uint64_t bytes = 0;
  for (std::size_t home = 0; home < homes.size() && bytes < min_bytes; ++home) {
    if (homes[home].empty()) continue;
    const auto there = [&] { return available_at_home(plan, home, homes[home], min_bytes); };
    bytes += co_await call(*plan.replicas->shards()[home], there);
  }
  co_return bytes >= min_bytes;
}

}  // namespace muir::server
