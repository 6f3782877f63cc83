#include "storage/log/log.h"

#include <algorithm>
#include <utility>

#include "storage/log/files/checkpoint_file.h"
#include "storage/log/files/disk_blocks.h"
#include "storage/log/files/errc.h"
#include "storage/log/files/file_names.h"
#include "storage/log/files/log_directory.h"
#include "storage/log/recovery/kept_logs.h"
#include "storage/log/recovery/log_loader.h"

namespace muir::storage {
namespace {

// Returns whether the last epoch has no records, and the file has all epochs that do.  Opening a log drops the others,
// so the file need not be written: a broker that stops may have become the leader of thousands of idle logs.
Task<bool> file_lacks_only_empty_epochs(LogState& log) {
  LeaderEpochs needed = log.epochs.epochs();
  if (!needed.truncate_from_end(log.log_end_offset)) co_return false;
  const std::string path = log.path(std::string(kLeaderEpochFile));
  const auto text = co_await read_text(log.disk, path);
  if (!text) co_return false;
  auto stored = LeaderEpochs::parse(*text);
  if (!stored) co_return false;
  stored->truncate_from_end(log.log_end_offset);
  co_return stored->entries() == needed.entries();
}

// A read that misses a file during the rename must not take that for a failure of the disk.
Task<Result<void>> close_and_rename(LogState& log, const std::string& target) {
  log.closed = true;
  const auto renamed = co_await log.disk.rename(log.directory, target);
  log.closed = renamed.has_value();
  co_return renamed;
}

}  // namespace

Log::Log(Disk& disk, const LogOpenParams& params, const Clock& clock)
    : state_(disk, clock, params.directory, params.config) {}

Log::~Log() { CHECK(!state_.changes.is_taken() && !state_.flushes.is_taken()); }

Result<std::unique_ptr<Log>> Log::open(Disk& disk, LogOpenParams params, const Clock& clock) {
  std::unique_ptr<Log> log{new Log(disk, params, clock)};
  LogLoader loader(log->state_, log->recovery_, std::move(params));
  const auto loaded = loader.load();
  if (!loaded) return loaded.error();
  for (const auto& segment : log->state_.segments) segment->release_files();
  log->state_.snapshots.release_files();
  log->truncator_.limit_cleaned_part();
  return log;
}

SegmentRepair Log::begin_repair(const std::string& file, std::vector<SegmentRepair::Source> sources,
                                std::size_t patch_bytes_max) {
  return {state_, appender_, file, std::move(sources), patch_bytes_max};
}

std::uint64_t Log::disk_bytes() const {
  std::uint64_t sum = state_.snapshots.disk_bytes();
  for (const auto& segment : state_.segments) {
    const std::uint64_t files[] = {segment->size_bytes(), segment->offset_index_bytes(), segment->time_index_bytes(),
                                   segment->transaction_index().size() * AbortedTxn::kBytes};
    for (const std::uint64_t bytes : files) sum += segment == state_.segments.active() ? bytes : in_whole_blocks(bytes);
  }
  return sum;
}

void Log::set_config(const LogConfig& config) {
  const bool ends_tiering = state_.config.is_tiered && !config.is_tiered;
  state_.config = config;
  if (!ends_tiering) return;
  retention_.drop_remote_part();
  tiering_.set_remote_size(0, 0);
}

void Log::set_high_watermark(Offset high_watermark) {
  state_.high_watermark = std::clamp(high_watermark, state_.log_start_offset, state_.log_end_offset);
  state_.producers.high_watermark_moved(state_.high_watermark);
}

Task<Result<void>> Log::close() {
  const auto resumable = co_await flusher_.store_resume_point();
  if (!resumable) co_return resumable;
  const auto change = co_await state_.changes.turn();
  const auto may = state_.usable();
  if (!may) co_return may;
  const auto flushed = co_await flusher_.flush_up_to(state_.log_end_offset);
  if (!flushed) co_return flushed;
  const auto flush = co_await state_.flushes.turn();
  const auto taken = co_await state_.snapshots.take(state_.producers);
  if (!taken) co_return state_.failed(taken.error());
  if (state_.snapshots.has_unsynced()) state_.names.note_change();
  const auto synced = co_await state_.snapshots.sync();
  if (!synced) co_return state_.failed(synced.error());
  const auto active = co_await state_.segments.active()->close();
  if (!active) co_return state_.failed(active.error());
  state_.closed = true;  // Up to here a full disk leaves the log open, so that the caller can try again.
  const auto checksums = co_await state_.write_inventory();
  if (!checksums) co_return state_.failed(checksums.error());
  const bool are_epochs_stored = co_await file_lacks_only_empty_epochs(state_);
  if (!are_epochs_stored) {
    const auto epochs = co_await state_.write_epochs();
    if (!epochs) co_return epochs;
  }
  if (state_.names.has_unsynced()) {
    const auto named = co_await state_.sync_names();
    if (!named) co_return state_.failed(named.error());
  }
  co_return ok();
}

Task<Result<std::string>> Log::mark_deleted() {
  const auto change = co_await state_.changes.turn();
  const auto flush = co_await state_.flushes.turn();
  if (state_.closed) co_return Errc::closed;
  const std::string parent = parent_directory(state_.directory);
  const std::string target =
      parent + "/" + unique_directory_name(state_.name.topic, state_.name.partition, kDeleteDirSuffix);
  const auto renamed = co_await close_and_rename(state_, target);
  if (!renamed && !is_out_of_space(renamed.error())) co_return state_.failed(renamed.error());
  state_.closed = true;
  if (!renamed) {  // There is no room for the longer name.
    const auto removed = co_await remove_partition_directory(state_.disk, state_.directory);
    if (!removed) co_return state_.failed(removed.error());
  }
  const auto named = co_await state_.disk.sync_directory(parent);
  if (!named) co_return state_.failed(named.error());
  co_return target;
}

Task<Result<void>> Log::keep(std::string topic, bool is_whole) {
  auto done = co_await flusher_.store_resume_point();
  const auto change = co_await state_.changes.turn();
  if (done) done = state_.usable();
  if (done) done = co_await flusher_.flush_up_to(state_.log_end_offset);
  const auto flush = co_await state_.flushes.turn();
  const std::string parent = parent_directory(state_.directory);
  const std::string target = kept_log_path(parent, topic, state_.name.partition, state_.topic_id.value_or(kZeroUuid));
  KeptMark mark{state_.log_start_offset, state_.high_watermark, state_.log_end_offset,
                leader_epochs().epoch_for_offset(state_.log_end_offset + -1).value_or(kNoEpoch),
                is_whole && state_.gaps.empty()};
  if (done) done = co_await state_.write_inventory();
  const auto files = co_await measure_segments(state_.disk, state_.directory);
  if (files) mark.bytes = files->bytes;
  if (done) mark.last_batch = co_await position_of_last_batch(*state_.segments.active(), mark.end);
  if (done) done = co_await write_kept_mark(state_.disk, state_.directory, mark);
  if (done) done = co_await remove_kept_log(state_.disk, target);
  if (done) done = co_await close_and_rename(state_, target);
  if (!done) co_return done;
  co_return co_await state_.disk.sync_directory(parent);
}

}  // namespace muir::storage
