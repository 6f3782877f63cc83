#include <fmt/format.h>

#include "server/replica/directories/log_manager.h"
#include "server/runtime/log.h"
#include "storage/log/files/partition_metadata.h"
#include "storage/log/recovery/kept_logs.h"

namespace muir::server {
namespace {

// Removed records have no file of epochs that would confirm their start.  Blocks.
Result<void> settle_restored_log(storage::Log& log, Offset start, Offset high_watermark) {
  log.set_high_watermark(high_watermark);
  const auto raised = log.retention().increment_log_start_offset(std::min(start, log.high_watermark())).run_inline();
  if (!raised) return raised.error();
  // After a crash, a gap above the recovery point would end the log.
  return log.gaps().first() ? log.flusher().flush().run_inline() : ok();
}

// Returns whether compaction has removed the last of the removed records.  Blocks.
bool has_compacted_end(storage::Disk& disk, const std::string& path, const storage::KeptMark& mark) {
  const auto files = storage::measure_segments(disk, path).run_inline();
  return mark.last_batch < 0 && files && mark.bytes <= files->bytes;
}

}  // namespace

void LogManager::keep_loaded(const std::function<std::string(const Uuid&, const std::string&)>& kept_as) {
  for (auto* const logs : {&loaded_, &futures_}) {
    std::erase_if(*logs, [&](const auto& entry) {
      storage::Log& log = *entry.second.log;
      const std::string directory = log.directory();
      const std::string topic = kept_as(entry.first.topic_id, partition_of(directory).topic);
      if (topic.empty()) return false;
      log.set_high_watermark(entry.second.high_watermark);
      Result<std::string> renamed = std::string();
      if (logs == &futures_ || !log.keep(topic, false).run_inline()) {
        if (logs != &futures_) log_warn("Cannot keep a deleted partition", field("dir", directory));
        renamed = log.mark_deleted().run_inline();
      }
      deleted(directory, renamed ? *renamed : "", clock_.now());
      return true;
    });
  }
}

// After a failure the log is kept again, so that the next attempt finds it.
Task<Result<std::optional<OpenedLog>>> LogManager::restore(Pool& pool, TopicIdPartition id, std::string topic,
                                                           Uuid directory, storage::LogConfig config,
                                                           bool is_replicated) {
  std::vector<Managed*> places;
  for (Managed& managed : dirs_) places.insert(managed.dir.id == directory ? places.begin() : places.end(), &managed);
  for (Managed* const managed : places) {
    // Other disks may have only a part of removed records.
    const bool is_of_records = !config.original_id.is_zero();
    if (!managed->open || (is_of_records && managed->dir.id != directory)) continue;
    const std::string path = storage::kept_log_path(managed->dir.path, topic, id.key.partition, id.key.topic_id);
    const auto read = [&] { return storage::read_kept_mark(disk_, path).run_inline(); };
    const auto mark = co_await pool.run(read);
    if (!mark) continue;
    const auto forgotten = co_await forget_former_log(*managed, id);
    if (!forgotten) co_return forgotten.error();
    const std::string live =
        managed->dir.path + "/" + storage::partition_directory_name(id.topic.name, id.key.partition);
    // Records that are still lacking leave a gap, which could hide the marker of an aborted transaction.
    const Offset start = mark->lacking.empty() ? mark->start : std::max(mark->start, mark->lacking.back().end);
    Offset high_watermark = mark->high_watermark;
    const auto open = [&]() -> Result<std::unique_ptr<storage::Log>> {
      const bool may_end_early = is_of_records && has_compacted_end(disk_, path, *mark);
      auto done = mark->lacking.empty()
                      ? ok()
                      : storage::remove_kept_segments(disk_, path, mark->lacking.back().end).run_inline();
      // The name of the directory has the topic id too, and opening the log stores it again.
      if (done && !storage::read_partition_metadata(disk_, path).run_inline())
        done = disk_.remove(fmt::format("{}/{}", path, storage::kPartitionMetadataFile)).get();
      if (done) done = disk_.rename(path, live).get();
      if (done) done = disk_.sync_directory(managed->dir.path).get();
      if (!done) return done.error();
      auto log = open_log({.directory = live,
                           .config = config,
                           .topic_id = id.key.topic_id,
                           .recovery_point = mark->end,
                           .log_start_offset = start,
                           .has_other_copy = is_replicated,
                           .finds_gaps = is_replicated,
                           .keeps_synced_records = true,
                           .high_watermark = mark->high_watermark},
                          id.topic.name);
      if (log && may_end_early && (*log)->recovery().bytes_cut == 0)
        high_watermark = std::min(high_watermark, (*log)->log_end_offset());
      if (log) done = settle_restored_log(**log, start, high_watermark);
      if (log && !done) log = done.error();
      done =
          log ? disk_.remove(fmt::format("{}/{}", live, storage::kRemainsFile)).get() : disk_.rename(live, path).get();
      return log;
    };
    auto log = co_await pool.run(open);
    if (!log) co_return log.error();
    ++managed->partitions;
    for (const Managed* const other : places) {
      if (!is_of_records || other == managed || !other->open) continue;
      const std::string part = storage::kept_log_path(other->dir.path, topic, id.key.partition, id.key.topic_id);
      const auto remove = [&] { return storage::remove_kept_log(disk_, part).run_inline(); };
      static_cast<void>(co_await pool.run(remove));  // Otherwise it expires with the note.
    }
    co_return std::optional(OpenedLog{std::move(*log), high_watermark});
  }
  co_return std::optional<OpenedLog>();
}

}  // namespace muir::server
