#include "server/replica/partitions/kept_log_survey.h"

#include <algorithm>

#include "server/replica/partitions/log_manager.h"
#include "server/replica/partitions/partition.h"
#include "server/replica/partitions/remote_logs.h"
#include "server/replica/partitions/returned_replicas.h"

namespace muir::server {
namespace {

Task<Result<void>> complete_records(Partition& source) {
  const auto log = source.shared_log();
  co_await complete_kept_log(source.id(), *log, false);
  source.log_moved();
  co_return ok();
}

}  // namespace

Task<std::vector<KeptLog>> KeptLogSurvey::run(bool prepares, Instant deadline) {
  const bool completes = prepares && note_.is_of_records();
  for (std::int32_t index = 0; completes && index < std::ssize(note_.partitions); ++index) {
    const PartitionKey key{note_.source_id, PartitionId{index}};
    static_cast<void>(co_await replicas_.on_partition(key, &complete_records));
  }
  std::vector<Found> all = co_await find(prepares);
  std::set<std::string> running;
  if (completes && store_.fetch &&
      std::ranges::any_of(all, [](const Found& one) { return !one.mark.remote.empty(); })) {
    running = co_await fetch_tiered_records(all, deadline);
    all = co_await find(prepares);
  }
  std::vector<KeptLog> logs;
  for (Found& found : all) {
    const auto compare = [&](Partition& source) { return compare_with_source(source, found, prepares); };
    if (note_.is_of_records()) static_cast<void>(co_await replicas_.on_partition(source_of(found), compare));
    found.log.is_fetching = running.contains(found.path) && !found.mark.remote.empty();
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
  if (!mark->remote.empty()) first = prepares ? mark->remote.back().end : std::min(first, mark->remote.front().begin);
  const bool lacks_start = mark->start < first && !note_.settings.contains("remote.storage.enable");
  const bool is_damaged = segments->bytes < mark->bytes ||
                          (prepares && storage::has_damaged_end(logs_.disk(), segments->last_path, *mark).run_inline());
  return Found{{.id = note_.id,
                .partition = partition.value,
                .start = lacks_start ? first.value : mark->start.value,
                .end = mark->end.value,
                .leader_epoch = mark->leader_epoch.value,
                .is_whole = mark->is_whole && !lacks_start && !is_damaged,
                .is_damaged = is_damaged || lacks_start},
               path,
               *mark};
}

// Returns the paths of the logs that are not done.  All copies begin before the first one is awaited.
Task<std::set<std::string>> KeptLogSurvey::fetch_tiered_records(const std::vector<Found>& all, Instant deadline) {
  std::set<std::string> running;
  for (const bool waits : {false, true}) {
    for (const Found& found : all) {
      if (found.mark.remote.empty()) continue;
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
  if (takes_removals && kept.end < log.log_start_offset().value) {
    const Offset first = source.log().compactor().cleanable().segments.front().base_offset;
    if (prepares || found.mark.is_closed || (kept.end < first.value && !config.is_tiered)) kept.is_whole = false;
    if (!prepares) kept.end = log.log_start_offset().value;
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
