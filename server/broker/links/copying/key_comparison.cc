#include "server/broker/links/copying/log_comparison.h"
#include "server/broker/links/source/source_cluster.h"
#include "server/replica/partitions/stored_batch.h"
#include "server/runtime/log.h"
#include "server/runtime/pool.h"
#include "wire/schema/fetch_request.h"
#include "wire/schema/fetch_response.h"

namespace muir::server {
namespace {

constexpr std::int32_t kComparedBytes = 1 << 20;
constexpr std::chrono::milliseconds kComparisonRetryPause{100};
constexpr int kEmptyResponsesMax = 3;

// Reads up to the newest end, because the cleaner removes a record only in favour of a later one.  Returns that end.
Task<LinkResult<Offset>> read_source_keys(CopyHost& host, SourceCluster& source, const CopiedPartition& copy,
                                          MissedDeletions& missed) {
  const std::optional<std::int16_t> version_max = copy.fetch_version_max();
  const NamedPartition name{copy.mark().source_topic, copy.key().partition};
  Offset next = copy.source_start();
  for (int empty_responses = 0; !source.is_closed() && !copy.is_retired();) {
    const CopyRate* const limit = host.rate_limit();
    if (limit != nullptr && host.now() < limit->next_fetch()) {
      co_await sleep_until(host.now() + kComparisonRetryPause);
      continue;
    }
    const wire::FetchRequest request = copy.single_fetch(next, kComparedBytes);
    const auto received = co_await source.call<wire::FetchResponse>(source.leader_of(name).node, request, version_max);
    if (!received) co_return LinkError{received.error().message};
    const auto& topics = received->message.responses;
    const Offset before = next;
    if (!topics.empty() && !topics.front().partitions.empty()) {
      const auto& data = topics.front().partitions.front();
      if (data.error_code != wire::ErrorCode::NONE) co_return LinkError{rejected_by_source(data.error_code).message};
      if (CopyRate* const rate = host.rate_limit()) rate->record(data.records.bytes.size(), host.now());
      const auto work = [&] { return missed.read_source(data.records.bytes, next); };
      const auto read = co_await host.pool.run(work);
      if (!read) co_return read.error();
      // The high watermark of a new leader can be too low.
      if (next.value >= data.high_watermark && next >= copy.progress().source_end()) co_return next;
    }
    if (next > before) empty_responses = 0;
    if (next > before) continue;
    if (received->message.throttle_time_ms <= 0 && ++empty_responses == kEmptyResponsesMax) break;
    co_await sleep_until(host.now() + kComparisonRetryPause);
  }
  co_return LinkError{"The comparison of the keys with those of the source was interrupted."};
}

Task<LinkResult<>> read_copied_keys(CopyHost& host, std::shared_ptr<storage::Log> log, MissedDeletions& missed) {
  for (Offset next = log->log_start_offset(); next < log->log_end_offset();) {
    const auto batches = co_await read_stored_batch(log, next, kComparedBytes);
    if (!batches || !host.may_change_logs) co_return LinkError{"Failed to read the keys of the copy."};
    if (batches->empty()) break;
    const auto work = [&] { return missed.read_copy(*batches, next); };
    const auto read = co_await host.pool.run(work);
    if (!read) co_return read;
  }
  co_return LinkResult<>();
}

}  // namespace

Task<LinkResult<>> compare_keys(CopyHost& host, SourceCluster& source, CopiedPartition& copy) {
  const std::shared_ptr<storage::Log> log = copy.shared_log();
  const Instant began = host.now();
  auto aborted = co_await log->reader().aborted_transactions(log->log_start_offset(), log->log_end_offset());
  if (!aborted) co_return LinkError{"Failed to read the transactions of the copy."};
  MissedDeletions::Copy here{log->log_end_offset(),
                             {},
                             std::move(*aborted),
                             log->config().decompression_limits().batch_bytes_max,
                             host.shard.clock().wall_ms()};
  for (const auto& [id, one] : log->producers().producers()) {
    if (one.current_txn_first_offset)
      here.open[id] = {*one.current_txn_first_offset, one.producer_epoch, std::max(one.coordinator_epoch, 0)};
  }
  auto missed = std::make_unique<MissedDeletions>(std::move(here));
  const auto end = co_await read_source_keys(host, source, copy, *missed);
  LinkResult<> done;
  if (end) {
    // Copying takes about as long as this reading.
    const auto copying_time = 2 * (host.now() - began) + std::chrono::minutes{1};
    const std::int64_t copied_by_ms = host.shard.clock().wall_ms() + (copying_time / std::chrono::milliseconds{1});
    const auto sort = [&] { missed->end_source(copied_by_ms); };
    co_await host.pool.run_for(nullptr, sort);
    done = co_await read_copied_keys(host, log, *missed);
  } else {
    done = end.error();
  }
  if (!done && !done.error().is_final) co_return done;
  if (!done) {
    copy.give_up_keys(done.error().message);
    co_return LinkResult<>();
  }
  missed->end_copy();
  log_info("Compared the keys of a compacted copy", field("link", copy.mark().link),
           field("topic", copy.mark().source_topic), field("partition", copy.key().partition.value),
           field("missed_deletions", missed->count()));
  copy.set_missed(std::move(missed), *end, began);
  co_return done;
}

}  // namespace muir::server
