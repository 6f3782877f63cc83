#include "server/replica/directories/log_loading.h"

#include <algorithm>
#include <functional>
#include <system_error>

#include "server/runtime/log.h"
#include "storage/log/files/checkpoint_file.h"
#include "storage/log/files/file_names.h"
#include "storage/log/files/leader_epochs.h"
#include "storage/log/files/partition_metadata.h"
#include "storage/log/files/stray_directories.h"
#include "storage/log/recovery/kept_logs.h"
#include "storage/log/unsynced_gap.h"

namespace muir::server {
namespace {

constexpr std::string_view kMetadataTopic = "__cluster_metadata";
constexpr std::chrono::seconds kProgressInterval{5};

Offset offset_of(const storage::OffsetCheckpoint& offsets, const storage::PartitionDirectory& name) {
  const auto found = offsets.find({name.topic, name.partition});
  return found == offsets.end() ? Offset{0} : found->second;
}

// What the name of an open log's directory says.
storage::PartitionDirectory parsed_name_of(const std::string& directory) {
  return storage::parse_partition_directory(directory.substr(directory.find_last_of('/') + 1)).value();
}

Result<void> close_gap(storage::Disk& disk, storage::Log& log, Offset kept_end) {
  const auto end = storage::cut_at_unsynced_gap(disk, log, kept_end);
  if (!end) {
    log_error("Failed to check log for gaps", field("dir", log.directory()), field("error", end.error().message()));
    return end.error();
  }
  if (*end) {
    log_warn("Truncated log at a segment that has lost its end", field("dir", log.directory()),
             field("log_end_offset", (*end)->value));
  }
  return ok();
}

bool has_recovery_checkpoint(storage::Disk& disk, const LogDir& dir) {
  const auto status = disk.status(dir.path() + "/" + std::string(storage::kRecoveryPointCheckpoint)).get();
  return status && *status && (*status)->size_bytes > 0 &&
         storage::read_offset_checkpoint(disk, dir.path(), storage::kRecoveryPointCheckpoint).run_inline();
}

// A checkpoint without entries tells the next start that nothing was synced yet.  A missing one may have been lost.
void begin_recovery_checkpoint(LogDir& dir) {
  const auto written = dir.write_checkpoint(storage::kRecoveryPointCheckpoint, {}).run_inline();
  if (!written)
    log_warn("Failed to write the first checkpoint", field("dir", dir.path()),
             field("error", written.error().message()));
}

// Logs with the same leader epoch at an offset are equal up to there.
bool has_all_records_of(storage::Log& log, const storage::Log& other) {
  const Offset end = other.log_end_offset();
  if (end <= other.log_start_offset()) return true;
  const auto epoch = other.leader_epochs().epoch_for_offset(end + -1);
  return epoch && log.gaps().all().empty() && log.log_start_offset() <= other.log_start_offset() &&
         end <= log.log_end_offset() && log.leader_epochs().epoch_for_offset(end + -1) == epoch;
}

// Returns the new path.
Result<std::string> rename_to_stray(storage::Disk& disk, const storage::FoundPartition& found) {
  const std::string parent = storage::parent_directory(found.path);
  const std::string stray =
      parent + "/" + storage::unique_directory_name(found.name.topic, found.name.partition, storage::kStrayDirSuffix);
  auto done = disk.rename(found.path, stray).get();
  if (done) done = disk.sync_directory(parent).get();
  if (!done) return done.error();
  return stray;
}

// Returns false for remains, and for a directory that a crash has left before it became that.
bool has_unknown_records(storage::Disk& disk, const std::string& stray) {
  const auto names = disk.list(stray).get();
  const auto is_segment = [](const std::string& name) { return name.ends_with(storage::kLogSuffix); };
  return !names || (std::ranges::any_of(*names, is_segment) && std::ranges::count(*names, storage::kRemainsFile) == 0);
}

// False if the system refuses it.
bool start_thread(std::vector<std::thread>& threads, std::function<void()> work) {
  try {
    threads.emplace_back(std::move(work));
    return true;
  } catch (const std::system_error&) {
    return false;
  }
}

// Returns where the first leader epoch begins, or 0 if the log begins with a message of an old format, which has none.
Offset start_by_epochs(storage::Disk& disk, const std::string& directory) {
  const auto text = storage::read_text(disk, directory + "/" + std::string(storage::kLeaderEpochFile)).run_inline();
  const auto segments = storage::measure_segments(disk, directory).run_inline();
  if (!text || !segments || !segments->first) return Offset{0};
  const auto epochs = storage::LeaderEpochs::parse(*text);
  const std::string first = directory + "/" + storage::offset_file_name(*segments->first, storage::kLogSuffix);
  const auto file = disk.open(first, storage::OpenMode::read).get();
  if (!epochs || !epochs->earliest() || !file) return Offset{0};
  std::array<std::byte, 17> head{};  // The last one is the format.
  const auto count = (*file)->read(0, head).get();
  return !count || (*count == head.size() && head.back() < std::byte{2}) ? Offset{0} : epochs->earliest()->start_offset;
}

}  // namespace

Result<void> LogManager::load(const LogLoadPlan& plan) {
  const auto loaded = LogLoading(*this, plan).run();
  if (loaded) note_loaded_logs();
  return loaded;
}

Result<void> LogLoading::run() {
  for (auto& managed : manager_.dirs_)
    if (managed.open) dirs_.push_back({&managed});

  std::vector<std::thread> threads;
  for (Dir& dir : dirs_) {
    if (const auto prepared = prepare(dir); !prepared) {
      dir.failure = prepared.error();
      continue;
    }
    const int wanted = std::min(manager_.settings_.recovery_threads_per_dir, static_cast<int>(dir.found.size()));
    int started = 0;
    while (started < wanted && start_thread(threads, [this, &dir] { work(dir); })) ++started;
    if (started < wanted || wanted <= 0) work(dir);
  }
  for (std::thread& thread : threads) thread.join();

  for (Dir& dir : dirs_) {
    if (!dir.failure) correct_recovery_points(dir);
    dir.managed->may_be_clean = !dir.failure;
    if (!dir.failure) continue;
    give_up(dir);
    if (const auto failed = manager_.dir_failed(dir.managed->dir.path); !failed) return failed.error();
  }
  for (auto& [key, second] : duplicates_) {
    const auto resolved = resolve(key, std::move(second));
    if (!resolved) return resolved.error();
  }
  return promote_abandoned();
}

// A log that ends below its recovery point, as after a truncation into a batch, gets other records there, which are not
// synced: a crash should find the checkpoint lowered.  If the disk is full, the syncs of its rolls protect the log.
void LogLoading::correct_recovery_points(Dir& dir) {
  if (dir.changed_recovery_points.empty()) return;
  for (const auto& [name, offset] : dir.changed_recovery_points) dir.checkpoints.recovery_points[name] = offset;
  const auto written =
      dir.managed->open->write_checkpoint(storage::kRecoveryPointCheckpoint, dir.checkpoints.recovery_points)
          .run_inline();
  if (!written && !storage::is_disk_full(written.error())) dir.failure = written.error();
}

// Nothing that lies there counts.
void LogLoading::give_up(Dir& dir) {
  log_error("Took log directory offline", field("dir", dir.managed->dir.path), field("error", dir.failure.message()));
  const auto lies_there = [&](const auto& entry) {
    return LogManager::dir_of(entry.second.log->directory()) == dir.managed->dir.path;
  };
  std::erase_if(manager_.loaded_, lies_there);
  std::erase_if(manager_.futures_, lies_there);
  std::erase_if(duplicates_, lies_there);
}

Result<void> LogLoading::prepare(Dir& dir) {
  LogDir& open = *dir.managed->open;
  const auto was_clean = open.begin();
  if (!was_clean) return was_clean.error();
  dir.was_clean = *was_clean;
  dir.began = dir.told_at = manager_.clock_.now();
  dir.checkpoints = open.read_checkpoints();
  auto found = open.list();
  if (!found) return found.error();
  dir.found = std::move(*found);
  std::erase_if(dir.found, [](const auto& partition) { return partition.name.topic == kMetadataTopic; });
  dir.knows_recovery_points = !dir.checkpoints.recovery_points.empty() || has_recovery_checkpoint(manager_.disk_, open);
  if (!dir.knows_recovery_points && dir.found.empty()) begin_recovery_checkpoint(open);
  remaining_.add(dir.found.size());
  log_info("Loading logs", field("dir", open.path()), field("logs", dir.found.size()),
           field("clean", dir.was_clean ? "yes" : "no"));
  return ok();
}

void LogLoading::work(Dir& dir) {
  for (;;) {
    const storage::FoundPartition* found = nullptr;
    {
      const std::lock_guard guard(mutex_);
      if (dir.failure || dir.next == dir.found.size()) return;
      found = &dir.found[dir.next++];
    }
    const auto loaded = load(dir, *found);
    remaining_.finish_one();
    const std::lock_guard guard(mutex_);
    if (!loaded) dir.failure = loaded.error();
    if (plan_.loaded) plan_.loaded(dir.managed->dir.path, found->path, ++dir.done, dir.found.size());
    tell_progress(dir);
  }
}

// Every few seconds, and at the end; the mutex is held.
void LogLoading::tell_progress(Dir& dir) {
  const Instant now = manager_.clock_.now();
  if (dir.done < dir.found.size() && now - dir.told_at < kProgressInterval) return;
  dir.told_at = now;
  const auto took = std::chrono::duration_cast<std::chrono::milliseconds>(now - dir.began);
  log_info("Loaded logs", field("dir", dir.managed->dir.path), field("done", dir.done), field("of", dir.found.size()),
           field("bytes_recovered", dir.bytes_recovered),
           field("seconds", fmt::format("{:.1f}", took.count() / 1000.0)));
}

// The mutex is held.
void LogLoading::tell_recovery(Dir& dir, const storage::Log& log) {
  const storage::LogRecovery& recovery = log.recovery();
  dir.bytes_recovered += recovery.bytes_walked;
  if (recovery.bytes_cut > 0) {
    const LogEvent event("Truncated log at a torn or damaged batch");
    const LogLevel level = recovery.is_unfinished_write ? LogLevel::kInfo : LogLevel::kWarn;
    if (log_enabled(level, event))
      log_line(level, event,
               {field("file", recovery.cut_file), field("position", recovery.cut_position),
                field("bytes", recovery.bytes_cut), field("log_end_offset", log.log_end_offset().value)});
  }
  if (!recovery.kept_in.empty())
    log_warn("Kept what recovery has removed from the only replica", field("dir", log.directory()),
             field("kept_in", recovery.kept_in));
  if (recovery.has_failed_to_keep)
    log_error("Failed to keep what recovery has removed from the only replica: the disk is full",
              field("dir", log.directory()));
  for (const std::string& file : recovery.shortened_files) log_warn("Segment has lost its end", field("file", file));
  if (!recovery.damaged_file.empty())
    log_error("Kept the synced records after a damaged batch", field("file", recovery.damaged_file));
  if (!recovery.mended.empty())
    log_warn("Repaired log", field("dir", log.directory()), field("rebuilt", recovery.mended));
}

Result<void> LogLoading::load(Dir& dir, const storage::FoundPartition& found) {
  using State = storage::PartitionDirectory::State;
  if (found.name.state == State::deleted) {
    const auto delay = std::chrono::milliseconds(plan_.config_of(found.name.topic).file_delete_delay_ms);
    const std::lock_guard guard(mutex_);
    manager_.doomed_.push_back({found.path, manager_.clock_.now() + delay});
    return ok();
  }
  if (found.name.state == State::stray) {
    if (has_unknown_records(manager_.disk_, found.path))
      log_warn("Ignored stray partition directory", field("dir", found.path));
    return ok();
  }
  const auto topic_id = storage::read_partition_metadata(manager_.disk_, found.path).run_inline();
  if (!topic_id) {
    log_error("Failed to read partition.metadata", field("dir", found.path),
              field("error", topic_id.error().message()));
    const bool is_damaged = topic_id.error() == storage::Errc::malformed_file ||
                            topic_id.error() == storage::Errc::unsupported_file_version;
    if (!is_damaged || !plan_.topic_id_of) return topic_id.error();
    const PartitionKey named{plan_.topic_id_of(found.name.topic), found.name.partition};
    return plan_.is_replicated(named) || !plan_.is_assigned_here(named) ? make_stray(dir, found)
                                                                        : Result<void>(topic_id.error());
  }
  const PartitionKey key{topic_id->value_or(kZeroUuid), found.name.partition};
  if (!*topic_id && is_unfinished(found))
    return storage::remove_partition_directory(manager_.disk_, found.path).run_inline();
  if (!*topic_id) return make_stray(dir, found);
  if (!plan_.is_assigned_here(key)) return leave(dir, found, key);
  const bool has_other_name =
      found.name.state == State::live && plan_.topic_id_of && plan_.topic_id_of(found.name.topic) != key.topic_id;
  if (has_other_name && plan_.has_deletion && !plan_.has_deletion(key.topic_id)) return make_stray(dir, found);
  return open(dir, found, key);
}

// The first segment may be the only one with records that an undelete is to return.
Result<void> LogLoading::leave(Dir& dir, const storage::FoundPartition& found, const PartitionKey& key) {
  const bool is_of_topic = plan_.topic_id_of && plan_.topic_id_of(found.name.topic) == key.topic_id;
  if (!is_of_topic || found.name.state != storage::PartitionDirectory::State::live) return make_stray(dir, found);
  const storage::LogConfig config = plan_.config_of(found.name.topic);
  if (!config.kept_id.is_zero() || !config.former_kept_ids.empty()) {
    // After a crash only the file of epochs may have the last removal, which the other replicas have followed.
    Offset start = offset_of(dir.checkpoints.log_start_offsets, found.name);
    if (!dir.was_clean) start = std::max(start, start_by_epochs(manager_.disk_, found.path));
    const auto log = manager_.open_log({.directory = found.path,
                                        .config = config,
                                        .topic_id = key.topic_id,
                                        .clean_shutdown = dir.was_clean,
                                        .recovery_point = offset_of(dir.checkpoints.recovery_points, found.name),
                                        .log_start_offset = start,
                                        .keeps_synced_records = true},
                                       found.name.topic);
    if (log) static_cast<void>((*log)->retention().complete_kept_log(true).run_inline());
  }
  return make_stray(dir, found);
}

Result<void> LogLoading::open(Dir& dir, const storage::FoundPartition& found, const PartitionKey& key) {
  // The only replica keeps its end offset instead, so that no offset is given twice.
  const bool must_cut = manager_.incomplete_.contains({found.name.topic, found.name.partition}) &&
                        plan_.is_replicated && plan_.is_replicated(key);
  const bool is_future = found.name.state == storage::PartitionDirectory::State::future;
  const bool has_other_copy = is_future || (plan_.is_replicated && plan_.is_replicated(key));
  const Offset high_watermark = offset_of(dir.checkpoints.high_watermarks, found.name);
  storage::LogConfig config = plan_.config_of(found.name.topic);
  if (plan_.adjust_config && plan_.topic_id_of(found.name.topic) != key.topic_id)
    plan_.adjust_config(key.topic_id, config);
  auto log = manager_.open_log({.directory = found.path,
                                .config = std::move(config),
                                .topic_id = key.topic_id,
                                .clean_shutdown = dir.was_clean && !must_cut,
                                .recovery_point = offset_of(dir.checkpoints.recovery_points, found.name),
                                .log_start_offset = offset_of(dir.checkpoints.log_start_offsets, found.name),
                                .has_other_copy = has_other_copy,
                                .finds_gaps = has_other_copy && !is_future,
                                .keeps_synced_records = !is_future,
                                .high_watermark = high_watermark},
                               found.name.topic);
  if (!log) {
    log_error("Failed to open log", field("dir", found.path), field("error", log.error().message()));
    return log.error();
  }
  OpenedLog opened{std::move(*log), high_watermark};
  // After the loss of the checkpoint, old gaps would count as unsynced too.
  if (!dir.was_clean && has_other_copy && dir.knows_recovery_points) {
    const auto closed = close_gap(manager_.disk_, *opened.log, is_future ? kNoOffset : high_watermark);
    if (!closed) return closed;
  }
  // After a crash, a gap above the recovery point would end the log.
  const bool has_gap = opened.log->gaps().first().has_value();
  if (const auto flushed = has_gap ? opened.log->flusher().flush().run_inline() : ok(); !flushed) return flushed;
  const std::lock_guard guard(mutex_);
  if (has_gap) dir.changed_recovery_points[{found.name.topic, found.name.partition}] = opened.log->recovery_point();
  const auto point = dir.checkpoints.recovery_points.find({found.name.topic, found.name.partition});
  if (point != dir.checkpoints.recovery_points.end() && opened.log->recovery_point() < point->second) {
    dir.changed_recovery_points[point->first] = opened.log->recovery_point();
  }
  tell_recovery(dir, *opened.log);
  ++dir.managed->partitions;
  auto& logs = is_future ? manager_.futures_ : manager_.loaded_;
  if (logs.contains(key)) {
    duplicates_.emplace_back(key, std::move(opened));
  } else {
    logs.emplace(key, std::move(opened));
  }
  return ok();
}

bool LogLoading::is_in_assigned_dir(const PartitionKey& key, const storage::Log& log) const {
  return plan_.directory_of && manager_.dir_id(LogManager::dir_of(log.directory())) == plan_.directory_of(key);
}

// A crash while a future replica took its place left two logs of one partition.  Only the one that was in use until
// then, or the one that took over, can be the longer (ADR 65).  If it has all records of the other, that expires as
// remains do.  Otherwise the other stays as a stray, for a person to look at.
Result<void> LogLoading::resolve(const PartitionKey& key, OpenedLog second) {
  const auto name = parsed_name_of(second.log->directory());
  const bool is_future = name.state == storage::PartitionDirectory::State::future;
  auto& logs = is_future ? manager_.futures_ : manager_.loaded_;
  const auto first = logs.find(key);
  if (first != logs.end()) {
    const bool second_is_assigned = is_in_assigned_dir(key, *second.log);
    if (!is_future && !second_is_assigned && !is_in_assigned_dir(key, *first->second.log)) {
      log_warn("Found a second log of a partition", field("dir", second.log->directory()));
      return ReplicaErrc::log_dir_duplicate;
    }
    const auto ends = second.log->log_end_offset() <=> first->second.log->log_end_offset();
    if (ends > 0 || (ends == 0 && second_is_assigned)) std::swap(first->second, second);
  } else {
    logs.emplace(key, std::move(second));
    return ok();
  }
  const std::string path = second.log->directory();
  auto* const managed = manager_.find(LogManager::dir_of(path));
  --managed->partitions;
  if (!is_future) static_cast<void>(second.log->retention().complete_kept_log(true).run_inline());
  const bool is_redundant = has_all_records_of(*first->second.log, *second.log);
  second.log.reset();
  const Dir dir{managed};
  if (!is_redundant) {
    log_warn("Found a second log of a partition", field("dir", path));
    return make_stray(dir, {path, name});
  }
  log_info("Keeping the former log of an interrupted move as remains", field("dir", path));
  const auto renamed = rename_to_stray(manager_.disk_, {path, name});
  if (!renamed) return renamed.error();
  // Without this file, as on a full disk, it stays a stray.
  if (manager_.disk_.open(*renamed + "/" + std::string(storage::kRemainsFile), storage::OpenMode::create).get())
    return manager_.disk_.sync_directory(*renamed).get();
  return ok();
}

// The log that a future one was copied from is gone, with its directory: the copy is the best there is.  Where a
// directory is merely offline the original may come back, and has more.
Result<void> LogLoading::promote_abandoned() {
  // A future log beside its original is from a backup that was taken during the move.
  for (auto next = manager_.futures_.begin(); next != manager_.futures_.end();) {
    const auto future = next++;
    const auto original = manager_.loaded_.find(future->first);
    const std::string path = future->second.log->directory();
    if (original == manager_.loaded_.end() ||
        LogManager::dir_of(original->second.log->directory()) != LogManager::dir_of(path))
      continue;
    manager_.futures_.erase(future);
    const Dir dir{manager_.find(LogManager::dir_of(path))};
    --dir.managed->partitions;
    if (const auto kept = make_stray(dir, {path, parsed_name_of(path)}); !kept) return kept;
  }
  if (manager_.has_offline_dirs()) return ok();
  std::vector<PartitionKey> abandoned;
  for (const auto& [key, future] : manager_.futures_)
    if (!manager_.loaded_.contains(key)) abandoned.push_back(key);
  for (const PartitionKey& key : abandoned) {
    const auto promoted = promote(key, std::move(manager_.futures_.extract(key).mapped()));
    if (!promoted) return promoted.error();
  }
  return ok();
}

Result<void> LogLoading::promote(const PartitionKey& key, OpenedLog future) {
  const std::string from = future.log->directory();
  const auto name = parsed_name_of(from);
  const std::string parent = storage::parent_directory(from);
  storage::LogOpenParams params{parent + "/" + storage::partition_directory_name(name.topic, name.partition),
                                future.log->config(),
                                key.topic_id,
                                true,
                                future.log->log_end_offset(),
                                future.log->log_start_offset()};
  log_warn("Replacing missing log with its future log", field("dir", from));
  const auto closed = future.log->close().run_inline();
  if (!closed) return closed.error();
  const auto renamed = manager_.disk_.rename(from, params.directory).get();
  if (!renamed) return renamed.error();
  const auto synced = manager_.disk_.sync_directory(parent).get();
  if (!synced) return synced.error();
  auto log = manager_.open_log(std::move(params), name.topic);
  if (!log) return log.error();
  manager_.loaded_.emplace(key, OpenedLog{std::move(*log), future.high_watermark});
  return ok();
}

// A crash came while it was made: there is nothing in it.
bool LogLoading::is_unfinished(const storage::FoundPartition& found) const {
  const auto names = manager_.disk_.list(found.path).get();
  return names && std::ranges::all_of(*names, [](const std::string& name) { return name.ends_with(".tmp"); });
}

Result<void> LogLoading::make_stray(const Dir& dir, const storage::FoundPartition& found) {
  const auto stray = rename_to_stray(manager_.disk_, found);
  if (!stray) return stray.error();
  log_warn("Keeping unassigned or duplicate partition directory as stray", field("dir", found.path),
           field("as", stray->substr(dir.managed->dir.path.size() + 1)));
  return ok();
}

}  // namespace muir::server
