// What the LogManager writes into its directories.

#include <algorithm>

#include "server/replica/directories/log_manager.h"
#include "server/runtime/log.h"
#include "server/runtime/yield_to_loop.h"
#include "storage/disk/descriptor_reserve.h"
#include "storage/log/files/file_names.h"

namespace muir::server {

storage::PartitionName LogManager::partition_of(const std::string& log_directory) {
  const auto name = storage::parse_partition_directory(log_directory.substr(log_directory.find_last_of('/') + 1));
  return name ? storage::PartitionName{name->topic, name->partition} : storage::PartitionName{};
}

// A name in a file that has no log is of a partition that was deleted or became a stray since the file was written.
void LogManager::note_loaded_logs() {
  for (const auto* logs : {&loaded_, &futures_}) {
    for (const auto& [key, opened] : *logs) {
      const storage::Log& log = *opened.log;
      note_offsets(dir_of(log.directory()), partition_of(log.directory()),
                   {log.recovery_point(), log.log_start_offset(), opened.high_watermark});
    }
  }
  for (Managed& managed : dirs_) {
    if (!managed.open) continue;
    for (const OffsetFile file : kOffsetFiles) {
      const auto found = storage::read_offset_checkpoint(disk_, managed.dir.path, name_of(file)).run_inline();
      if (!found) continue;
      for (const auto& [name, offset] : *found)
        if (!managed.known.contains(name)) managed.known.remove(name);
    }
  }
}

bool LogManager::note_offsets(const std::string& dir, const storage::PartitionName& name, const LogOffsets& offsets) {
  Managed* const managed = find(dir);
  return managed == nullptr || managed->known.set(name, offsets);
}

bool LogManager::has_unwritten_offsets(OffsetFile file) const {
  return std::ranges::any_of(
      dirs_, [file](const Managed& managed) { return managed.open && managed.known.has_changed(file); });
}

bool LogManager::knows_log(const std::string& dir, const storage::PartitionName& name) const {
  return std::ranges::any_of(
      dirs_, [&](const Managed& managed) { return managed.dir.path == dir && managed.known.contains(name); });
}

void LogManager::checkpoint_failed(const Managed& managed, std::string_view name, const Error& error) {
  log_error("Failed to write checkpoint", field("dir", managed.dir.path), field("file", name),
            field("error", error.message()));
  const bool is_temporary = storage::is_disk_full(error) || storage::is_out_of_descriptors(error);
  if (!is_temporary && on_checkpoint_failure) on_checkpoint_failure(managed.dir.path);
}

Task<Result<void>> LogManager::write_known(Managed& managed, OffsetFile file) {
  constexpr std::size_t kBlockMicroseconds = 16;
  TurnBudget budget;
  while (managed.known.format_block(file))
    if (budget.is_spent(kBlockMicroseconds)) co_await budget.next();
  if (!managed.open) co_return ReplicaErrc::kafka_storage_error;
  KnownOffsets::Text content = managed.known.text_of(file);
  const auto written = co_await managed.open->write_checkpoint_text(name_of(file), std::move(content.text));
  if (written) {
    managed.known.note_written(file, content);
  } else {
    checkpoint_failed(managed, name_of(file), written.error());
  }
  co_return written;
}

Task<void> LogManager::write_checkpoint(std::string_view name, OffsetsByDir offsets) {
  for (Managed& managed : dirs_) {
    if (!managed.open) continue;
    const auto written = co_await managed.open->write_checkpoint(name, std::move(offsets[managed.dir.path]));
    if (!written) checkpoint_failed(managed, name, written.error());
  }
}

Task<bool> LogManager::write_offsets(OffsetFile file) {
  bool is_complete = true;
  for (Managed& managed : dirs_) {
    const auto written = co_await write_known(managed, file);
    if (!written && managed.open) is_complete = false;
  }
  co_return is_complete;
}

// Takes an earlier log of the same name out of the checkpoints, before a new one is created.
Task<Result<void>> LogManager::forget_former_log(Managed& managed, const TopicIdPartition& id) {
  const storage::PartitionName name{id.topic.name, id.key.partition};
  if (!managed.known.is_outdated(name)) co_return ok();
  const auto turn = co_await checkpoint_order_.turn();
  for (const OffsetFile file : kOffsetFiles) {
    if (!managed.known.is_outdated(name)) break;
    const auto written = co_await write_known(managed, file);
    if (!written) co_return written;
  }
  co_return ok();
}

// No partition has closed such a log, so what recovery has accepted of it may not be synced.
bool LogManager::has_untaken_log(const Managed& managed) const {
  const auto is_here = [&](const auto& entry) { return dir_of(entry.second.log->directory()) == managed.dir.path; };
  return std::ranges::any_of(loaded_, is_here) || std::ranges::any_of(futures_, is_here);
}

Task<void> LogManager::mark_clean(std::int64_t broker_epoch, const std::vector<std::string>& dirty) {
  for (Managed& managed : dirs_) {
    const bool is_dirty = std::ranges::find(dirty, managed.dir.path) != dirty.end();
    if (!managed.open || !managed.may_be_clean || is_dirty || has_untaken_log(managed)) continue;
    const auto marked = co_await managed.open->mark_clean(broker_epoch);
    if (!marked)
      log_error("Failed to mark clean shutdown", field("dir", managed.dir.path),
                field("error", marked.error().message()));
  }
}

}  // namespace muir::server
