#include "server/replica/repair/log_scrubber.h"

#include <algorithm>
#include <random>
#include <string>
#include <vector>

#include "server/replica/repair/verify_log.h"
#include "server/runtime/log.h"

namespace muir::server {
namespace {

// A smaller read costs the disk as much.
constexpr std::uint64_t kScrubStepBytesMin = 64 << 10;

struct ScrubRange {
  Offset begin;
  Offset end;
};

Task<std::vector<PartitionKey>> partitions_with_records(ShardReplicas& replicas) {
  std::vector<PartitionKey> keys;
  for (const auto& partition : replicas.all())
    if (partition->log().size_bytes() > 0) keys.push_back(partition->id().key);
  co_return keys;
}

// Newer segments are left to their readers, who need them in the page cache.
Task<Result<std::vector<ScrubRange>>> old_segments_of(Partition& partition, std::chrono::milliseconds age_min) {
  const storage::CleanableLog log = partition.log().compactor().cleanable();
  std::vector<ScrubRange> ranges;
  for (std::size_t i = 0; i < log.segments.size(); ++i) {
    if (Shard::current()->clock().wall_ms() - log.segments[i].modified_ms < age_min.count()) continue;
    const Offset end = i + 1 < log.segments.size() ? log.segments[i + 1].base_offset : log.log_end_offset;
    ranges.push_back({log.segments[i].base_offset, end});
  }
  co_return ranges;
}

// Verifies the first batches of `range` and removes them from it.  Returns their size.
Task<Result<std::uint64_t>> scrub_step(Partition& partition, ScrubRange& range) {
  const auto verified = co_await verify_next_batches(partition, range.begin, range.end);
  if (!verified) co_return verified.error();
  range.begin = verified->end;
  if (verified->bytes.file) remove_from_page_cache(verified->bytes, false);
  co_return verified->bytes.size_bytes;
}

}  // namespace

LogScrubber::LogScrubber(const BrokerConfig& config, HostedReplicas& replicas)
    : bytes_per_second_(config.number("muir.log.scrub.bytes.per.second")),
      interval_(config.number("muir.log.scrub.interval.ms")),
      replicas_(replicas),
      pauses_(*replicas.shards().front()) {}

// The first round begins early, so that a broker that restarts every day scrubs too.
void LogScrubber::start() {
  if (bytes_per_second_ > 0)
    tasks_.spawn("scrub logs", pauses_.run(std::min<std::chrono::milliseconds>(interval_, std::chrono::hours{1}),
                                           interval_, [this] { return scrub_all(); }));
}

Task<void> LogScrubber::stop() {
  is_stopping_ = true;
  pauses_.stop();
  co_await tasks_.close();
}

// The order is random, so that a broker that restarts during each round still reaches all logs in time.
Task<void> LogScrubber::scrub_all() {
  std::vector<PartitionKey> keys;
  for (std::size_t shard = 0; shard < replicas_.shards().size(); ++shard) {
    const auto list_there = [this, shard] { return partitions_with_records(replicas_.on(shard)); };
    const auto some = co_await call(*replicas_.shards()[shard], list_there);
    keys.insert(keys.end(), some.begin(), some.end());
  }
  std::ranges::shuffle(keys, std::minstd_rand(std::hash<Uuid>{}(Uuid::random())));
  bytes_ = damaged_segments_ = 0;
  for (const PartitionKey& key : keys) {
    co_await scrub(key);
    co_await pauses_.sleep(std::chrono::milliseconds{1});
    if (is_stopping_) co_return;
  }
  log_info("Scrubbed the logs", field("logs", keys.size()), field("bytes", bytes_),
           field("unrepaired_segments", damaged_segments_));
}

Task<void> LogScrubber::scrub(PartitionKey key) {
  const auto list = [this](Partition& partition) { return old_segments_of(partition, interval_); };
  auto ranges = co_await replicas_.on_partition(key, list);
  if (!ranges) co_return;
  for (ScrubRange& range : *ranges) {
    const auto step = [&range](Partition& partition) { return scrub_step(partition, range); };
    while (range.begin < range.end && !is_stopping_) {
      const auto bytes = co_await replicas_.on_partition(key, step);
      if (!bytes && storage::is_damage(bytes.error())) ++damaged_segments_;
      if (!bytes) break;
      bytes_ += *bytes;
      co_await pauses_.sleep(
          std::chrono::milliseconds(1000 * std::max(*bytes, kScrubStepBytesMin) / bytes_per_second_));
    }
  }
}

}  // namespace muir::server
