#include "server/replica/repair/kept_log_survey.h"

#include <algorithm>

#include "server/replica/directories/log_manager.h"
#include "server/replica/partitions/partition.h"
#include "server/replica/partitions/remote_logs.h"
#include "server/replica/partitions/returned_replicas.h"
#include "storage/log/recovery/kept_pieces.h"

namespace muir::server {
namespace {

Task<Result<void>> complete_records(Partition& source) {
  const auto log = source.shared_log();
  source.upkeep().note_undelete();
  co_await complete_kept_log(source.id(), *log, false);
  source.log_moved();
  co_return ok();
}

Task<Result<void>> fill_beside(Partition& source, const std::string& directory, storage::OffsetRange offsets) {
  const auto log = source.shared_log();
  co_return co_await log->retention().fill_kept_log(directory, offsets.begin, offsets.end);
}

}  // namespace

Task<Result<void>> fill_kept_log(HostedReplicas& replicas, Pool& pool, storage::Disk& disk, const KeptFetch& fetch,
                                 storage::OffsetRange offsets) {
  const auto fill = [&](Partition& source) { return fill_beside(source, fetch.path, offsets); };
  const auto filled = co_await replicas.on_partition(fetch.source, fill);
  if (filled.error() != ReplicaErrc::not_leader_or_follower &&
      filled.error() != ReplicaErrc::unknown_topic_or_partition)
    co_return filled;
  const auto fill_alone = [&] { return storage::add_fetched_segment(disk, fetch.path, offsets).run_inline(); };
  co_return co_await pool.run(fill_alone);
}

Task<std::vector<KeptLog>> KeptLogSurvey::run(bool prepares, Instant deadline) {
  const bool completes = prepares && note_.is_of_records();
  for (std::int32_t index = 0; completes && index < std::ssize(note_.partitions); ++index) {
    const PartitionKey key{note_.source_id, PartitionId{index}};
    static_cast<void>(co_await replicas_.on_partition(key, &complete_records));
  }
  std::vector<Found> all = co_await find(prepares);
  std::set<std::string> running;
  if (completes && store_.fetch && std::ranges::any_of(all, &Found::needs_store)) {
    running = co_await fetch_tiered_records(all, deadline);
    all = co_await find(prepares);
  }
  std::vector<KeptLog> logs;
  for (Found& found : all) {
    const auto compare = [&](Partition& source) { return compare_with_source(source, found, prepares); };
    if (note_.is_of_records()) static_cast<void>(co_await replicas_.on_partition(source_of(found), compare));
    found.log.needs_store = completes && store_.fetch && found.needs_store();
    found.log.is_fetching = running.contains(found.path) && found.needs_store();
    logs.push_back(std::move(found.log));
  }
  co_return logs;
}

Task<std::vector<KeptLogSurvey::Found>> KeptLogSurvey::find(bool prepares) {
  std::vector<Found> all;
  const std::vector<LogManager::DirStatus> dirs = logs_.dirs();
  for (const LogManager::DirStatus& dir : dirs) {
    if (!dir.is_online) continue;
    const Uuid directory = logs_.dir_id(dir.path).value_or(kZeroUuid);
    const auto read_here = [&] {
      std::vector<Found> here;
      for (std::int32_t index = 0; index < std::ssize(note_.partitions); ++index)
        if (auto found = read(dir.path, PartitionId{index}, prepares)) here.push_back(std::move(*found));
      return here;
    };
    std::vector<Found> here = co_await pool_.run(read_here);
    for (Found& found : here) all.emplace_back(std::move(found)).log.directory = directory;
  }
  co_return all;
}

// Records in the tiered store count, unless they should have been fetched by now.  Blocks.
std::optional<KeptLogSurvey::Found> KeptLogSurvey::read(const std::string& log_dir, PartitionId partition,
                                                        bool prepares) const {
  const std::string path = storage::kept_log_path(log_dir, note_.topic, partition, note_.id);
  const auto mark = storage::read_kept_mark(logs_.disk(), path).run_inline();
  if (!mark) return std::nullopt;
  const auto segments = storage::measure_segments(logs_.disk(), path).run_inline();
  if (!segments || (!segments->first && !note_.is_of_records())) return std::nullopt;
  Offset first = segments->first.value_or(mark->end);
  if (!mark->lacking.empty())
    first = prepares || !mark->is_tiered ? mark->lacking.back().end : std::min(first, mark->lacking.front().begin);
  const bool lacks_start = mark->start < first && !note_.settings.contains("remote.storage.enable");
  const bool is_damaged = segments->bytes < mark->bytes ||
                          (prepares && storage::has_damaged_end(logs_.disk(), segments->last_path, *mark).run_inline());
  std::vector<KeptRange> held;
  for (const auto& [begin, end] : storage::held_ranges(*mark, *segments, !prepares))
    if (note_.is_of_records() && !is_damaged) held.push_back({begin.value, end.value});
  return Found{{.id = note_.id,
                .partition = partition.value,
                .start = lacks_start ? first.value : mark->start.value,
                .end = mark->end.value,
                .leader_epoch = mark->leader_epoch.value,
                .is_whole = mark->is_whole && !lacks_start && !is_damaged,
                .is_damaged = is_damaged || lacks_start,
                .removed = {mark->start.value, mark->end.value},
                .held = std::move(held),
                .knows_start = mark->knows_start,
                .knows_end = mark->knows_end},
               path,
               *mark};
}

// Returns the paths of the logs that are not done.  All copies begin before the first one is awaited.
Task<std::set<std::string>> KeptLogSurvey::fetch_tiered_records(const std::vector<Found>& all, Instant deadline) {
  std::set<std::string> running;
  for (const bool waits : {false, true}) {
    for (const Found& found : all) {
      if (!found.needs_store()) continue;
      KeptFetch fetch{found.path, note_.topic, source_of(found)};
      const Instant until = waits ? deadline : Instant();
      const bool goes_on = co_await store_.fetch(std::move(fetch), until);
      if (waits && goes_on) running.insert(found.path);
    }
  }
  co_return running;
}

// The log that has lost the records knows whether more are missing, and how their transactions have ended.
Task<Result<void>> KeptLogSurvey::compare_with_source(Partition& source, Found& found, bool prepares) {
  const storage::Log& log = source.log();
  const storage::LogConfig& config = log.config();
  KeptLog& kept = found.log;
  const bool takes_removals =
      LogManager::dir_of(found.path) == LogManager::dir_of(log.directory()) &&
      (config.kept_id == kept.id || (!found.mark.is_closed && std::ranges::count(config.former_kept_ids, kept.id) > 0));
  const std::int64_t start = log.log_start_offset().value;
  kept.knows_end |= takes_removals && !found.mark.is_closed;
  // A crash has undone a removal that this replica has skipped.
  if (takes_removals && !kept.knows_start && kept.start == kept.end && start < kept.start)
    kept.removed = {start, start};
  if (takes_removals && kept.end < start) {
    kept.removed.end = start;
    // Until the command copies them, the log or the store has the last records.
    const std::int64_t first = source.log().compactor().cleanable().segments.front().base_offset.value;
    const std::int64_t begin = config.is_tiered ? kept.end : std::max(kept.end, first);
    if (!prepares && !found.mark.is_closed && begin < start) {
      if (kept.end < begin) kept.start = begin;
      kept.end = start;
      kept.held.push_back({begin, start});
    }
  }
  if (!prepares) co_return ok();
  co_return co_await find_aborted(source, kept);
}

Task<Result<void>> KeptLogSurvey::find_aborted(Partition& source, KeptLog& kept) {
  const auto log = source.shared_log();
  const Offset end{kept.end};
  std::set<std::int64_t> producers;
  for (const auto& [id, one] : log->producers().producers())
    if (one.current_txn_first_offset.value_or(end) < end) producers.insert(id.value);
  if (log->compactor().cleanable().segments.front().base_offset <= end) {
    const auto aborted = co_await log->reader().aborted_transactions(end, log->log_end_offset());
    if (!aborted) co_return aborted.error();
    for (const storage::AbortedTxn& one : *aborted)
      if (one.first_offset < end && one.last_offset >= end) producers.insert(one.producer_id.value);
  } else if (store_.logs != nullptr && log->tiering().is_remote(end)) {
    const PartitionFetch fetch{end, 1, true};
    const auto next = co_await store_.logs->read(source, fetch, log->log_end_offset(), true);
    if (!next || next->records.size_bytes == 0) co_return ok();
    for (const AbortedTransaction& one : next->aborted)
      if (one.first_offset < end) producers.insert(one.producer_id.value);
  } else {
    co_return ok();
  }
  kept.aborted = std::move(producers);
  co_return ok();
}

}  // namespace muir::server
