#include "server/replica/repair/remains_keeper.h"

#include <algorithm>
#include <deque>
#include <vector>

#include "server/metadata/state/deletions.h"
#include "server/metadata/state/protections.h"
#include "server/replica/partitions/returned_replicas.h"
#include "server/runtime/log.h"
#include "server/runtime/log_rate_limiter.h"
#include "storage/disk/file_system_space.h"
#include "storage/log/files/partition_metadata.h"
#include "storage/log/files/stray_directories.h"
#include "storage/log/recovery/kept_logs.h"

namespace muir::server {
namespace {

constexpr std::int64_t kRemainsDirectoryBytes = 1 << 20;  // A directory counts as this much, which limits their number.
constexpr std::uint64_t kRemainsStepBytes = 4 << 20;

constexpr std::int64_t kKeptLogBytes = 32 << 10;  // Counts for the directory and the small files.

// Returns how many of `kept_bytes` may stay, so that a tenth of the disk, or 20 GiB, is free.  Removing less than a
// tenth of the free space would not help a disk.  Blocks.
std::int64_t room_for_kept_logs(const std::string& log_dir, std::int64_t kept_bytes) {
  const auto space = storage::file_system_space(log_dir);
  if (!space) return kept_bytes;
  const std::int64_t missing = storage::free_bytes_min(space->total_bytes) - space->usable_bytes;
  return std::max(kept_bytes - missing, space->usable_bytes / 10);
}

// Stores the batches, and returns the offset after them.  Blocks.
Result<Offset> store_remains(storage::Disk& disk, const std::string& path, const storage::LogSlice& slice) {
  const storage::FileSlice& bytes = slice.bytes;
  const auto added = storage::add_to_remains(disk, path, slice.base_offset, bytes);
  if (!added) return added.error();
  storage::BatchScanner scanner(bytes.file, static_cast<std::uint32_t>(bytes.position),
                                static_cast<std::uint32_t>(bytes.position + bytes.size_bytes),
                                storage::BatchScanner::kSequentialChunkBytes);
  for (Offset end = slice.base_offset;;) {
    const auto batch = scanner.next().get();
    if (!batch) return batch.error();
    if (!*batch) return end;
    end = (*batch)->header.last_offset() + 1;
  }
}

}  // namespace

RemainsKeeper::RemainsKeeper(const BrokerConfig& config, LogManager& logs, Pool& pool)
    : self_(config.node_id),
      limits_kept_logs_(config.given().contains("muir.log.remains.max.bytes")),
      check_interval_(config.log_retention_check_interval_ms),
      bytes_max_(config.number("muir.log.remains.max.bytes")),
      age_max_ms_(config.number("muir.log.remains.retention.ms")),
      logs_(logs),
      pool_(pool) {}

Task<void> RemainsKeeper::keep(const Partition& partition, storage::Log& source, Offset begin) {
  const storage::CleanableLog log = source.compactor().cleanable();
  begin = std::max({begin, log.log_start_offset, log.segments.front().base_offset});
  if (log.log_end_offset <= begin) co_return;
  const bool is_committed = begin < source.high_watermark();
  const TopicIdPartition& id = partition.id();
  const std::string path = LogManager::dir_of(log.directory) + "/" +
                           storage::unique_directory_name(id.topic.name, id.key.partition, storage::kStrayDirSuffix);
  Offset end = begin;
  // Each failover can leave uncommitted records.  They must not take the room of committed ones.
  const std::int64_t limit_bytes = is_committed ? bytes_max_ : bytes_max_ / 2;
  const auto copied = co_await copy(partition, source, path, end, limit_bytes);
  const auto remove = [&] { return storage::remove_partition_directory(logs_.disk(), path).run_inline(); };
  if (end == begin || partition.is_stopped()) (void)co_await pool_.run(remove);
  if (partition.is_stopped()) co_return;
  if (!copied)
    log_warn("Cannot keep all records that a replica gives up", field("partition", id.to_string()),
             field("from", end.value),
             field("error", copied.error() == std::errc::file_too_large ? "muir.log.remains.max.bytes is reached"
                                                                        : copied.error().message()));
  log_warn("A replica gives up records that its leader lacks", field("partition", id.to_string()),
           field("from", begin.value), field("to", log.log_end_offset.value),
           field("committed", is_committed ? "yes" : "unknown"), field("kept_in", end == begin ? "" : path));
}

// Advances `next` over what it has copied.  Fails with EFBIG at the limit.
Task<Result<void>> RemainsKeeper::copy(const Partition& partition, storage::Log& log, const std::string& path,
                                       Offset& next, std::int64_t limit_bytes) {
  const Error no_room = std::make_error_code(std::errc::file_too_large);
  if (!reserve(kRemainsDirectoryBytes, limit_bytes)) co_return no_room;
  const std::string source = log.directory();
  const auto create = [&] { return storage::create_remains(logs_.disk(), source, path); };
  const auto created = co_await pool_.run(create);
  if (!created) co_return created;
  while (!partition.is_stopped()) {
    const auto slice = co_await log.reader().read(next, kRemainsStepBytes, true, log.log_end_offset());
    if (!slice) co_return slice.error();
    if (slice->bytes.size_bytes == 0) break;
    if (!reserve(static_cast<std::int64_t>(slice->bytes.size_bytes), limit_bytes)) co_return no_room;
    const auto store = [&] { return store_remains(logs_.disk(), path, *slice); };
    const auto end = co_await pool_.run(store);
    if (!end) co_return end.error();
    next = *end;
  }
  co_return ok();
}

bool RemainsKeeper::reserve(std::int64_t bytes, std::int64_t limit_bytes) {
  if (used_bytes_.fetch_add(bytes) + bytes <= limit_bytes) return true;
  used_bytes_ -= bytes;
  return false;
}

void RemainsKeeper::follow(MetadataImagePtr image, bool has_news) {
  image_ = std::move(image);
  has_news_ |= has_news;
}

Task<bool> RemainsKeeper::hold(Uuid id) {
  std::erase_if(prepared_, [this](const Uuid& one) { return image_ && !has_deletion(*image_, one); });
  prepared_.insert(id);
  const auto turn = co_await removals_.turn();
  Hold& held = holds_[id];
  if (!held.is_room_needed) held.until = Shard::current()->clock().now() + std::chrono::minutes{1};
  co_return !held.is_room_needed;
}

Task<void> RemainsKeeper::remove_expired() {
  constexpr int kPauseFactor = 4;
  constexpr std::chrono::seconds kGrowthInterval{5};
  if (!image_ || image_->last_offset == kNoOffset || (!has_news_ && used_bytes_ == 0 && !has_deletions(*image_)))
    co_return;
  const Clock& clock = Shard::current()->clock();
  const Instant began = clock.now();
  std::vector<LogManager::DirStatus> dirs = logs_.dirs();
  std::erase_if(dirs, [](const LogManager::DirStatus& dir) { return !dir.is_online; });
  const auto lacks_room = [&, kept = kept_bytes_] {
    return std::ranges::any_of(dirs, [kept](const auto& dir) { return room_for_kept_logs(dir.path, kept) <= kept; });
  };
  bool is_due = has_news_ || began - checked_at_ >= check_interval_ ||
                ((has_growing_logs_ || !holds_.empty()) && began - checked_at_ >= kGrowthInterval);
  if (!is_due && has_deletions(*image_)) is_due = co_await pool_.run(lacks_room);
  if (!is_due || began - checked_at_ < kPauseFactor * check_time_) co_return;

  const auto turn = co_await removals_.turn();
  has_news_ = false;
  has_growing_logs_ = std::ranges::any_of(deletions_with_prefix(*image_, ""), &DeletionEntry::is_of_records);
  std::erase_if(holds_, [began](const auto& held) { return held.second.until < began; });
  std::int64_t difference = -used_bytes_;
  std::vector<Entry> all;
  kept_bytes_ = 0;
  for (const LogManager::DirStatus& dir : dirs) {
    std::vector<Entry> left = co_await remove_expired_in(dir.path);
    std::int64_t kept_bytes = 0;
    for (const Entry& entry : left) (entry.is_kept_log ? kept_bytes : difference) += entry.bytes;
    std::erase_if(left, [](const Entry& entry) { return !entry.is_kept_log; });
    const auto measure = [&] { return room_for_kept_logs(dir.path, kept_bytes); };
    const std::int64_t room_on_disk = co_await pool_.run(measure);
    kept_bytes_ = std::max(kept_bytes_, kept_bytes);
    co_await make_room(left, room_on_disk, "the disk is nearly full");
    std::ranges::move(left, std::back_inserter(all));
  }
  used_bytes_ += difference;
  const std::int64_t room = limits_kept_logs_ ? bytes_max_ - used_bytes_ : INT64_MAX;
  co_await make_room(all, room, "muir.log.remains.max.bytes is reached");
  checked_at_ = clock.now();
  check_time_ = std::min<Instant::duration>(checked_at_ - began, std::chrono::seconds{1});
}

// Blocks.
std::vector<RemainsKeeper::Entry> RemainsKeeper::list(const std::string& log_dir) const {
  const auto strays = storage::list_stray_directories(logs_.disk(), log_dir);
  if (!strays) {
    log_warn("Cannot remove expired remains", field("dir", log_dir), field("error", strays.error().message()));
    return {};
  }
  std::vector<Entry> entries;
  for (const storage::StrayDirectory& stray : *strays) {
    if (!stray.kept_at_ms) continue;
    const auto read = storage::read_partition_metadata(logs_.disk(), stray.found.path).run_inline();
    const Uuid id = read ? read->value_or(kZeroUuid) : kZeroUuid;
    const bool is_kept_log = storage::is_kept_log(stray.found, id);
    const std::int64_t bytes =
        static_cast<std::int64_t>(stray.size_bytes) + (is_kept_log ? kKeptLogBytes : kRemainsDirectoryBytes);
    entries.push_back({stray.found.path, std::string(owner_prefix_of(stray.found.name.topic)), id,
                       is_kept_log && stray.segments.empty() ? 0 : bytes, *stray.kept_at_ms, is_kept_log});
  }
  return entries;
}

// Returns what is left, except the logs that are about to return.
Task<std::vector<RemainsKeeper::Entry>> RemainsKeeper::remove_expired_in(std::string log_dir) {
  const auto list_here = [&] { return list(log_dir); };
  std::vector<Entry> entries = co_await pool_.run(list_here);
  std::ranges::sort(entries, {}, &Entry::id);
  std::vector<Entry> left;
  std::optional<DeletionNote> note;
  TurnBudget budget;
  for (Entry& entry : entries) {
    if (budget.is_spent(4)) co_await budget.next();
    if (!note || note->id != entry.id) note = find_deletion(*image_, entry.id);
    bool stays = note && !note->has_returned;
    if (!entry.is_kept_log) {
      stays = (note || entry.id.is_zero() || image_->topics.find(entry.id) != nullptr) &&
              Shard::current()->clock().expiry_ms() - entry.time_ms < age_max_ms_;
    } else if (note) {
      // A topic that has returned under a new name and was deleted again has left copies under its first name.
      const PartitionId partition = LogManager::partition_of(entry.path).partition;
      const bool has_present_name = entry.path == storage::kept_log_path(log_dir, note->topic, partition, entry.id);
      if (has_present_name && uses_kept_log(*note, partition, self_)) continue;
      entry.time_ms = note->time_ms;
      entry.is_of_records = note->is_of_records();
    }
    if (stays) {
      left.push_back(std::move(entry));
      continue;
    }
    const auto remove = [&] { return storage::remove_partition_directory(logs_.disk(), entry.path).run_inline(); };
    const auto removed = co_await pool_.run(remove);
    if (removed) log_info("Removed expired remains", field("dir", entry.path));
    if (!removed)
      log_warn("Cannot remove expired remains", field("dir", entry.path), field("error", removed.error().message()));
  }
  co_return left;
}

// The owner that has the most loses its oldest logs, so a tenant's loop pushes out only its own.
Task<void> RemainsKeeper::make_room(std::vector<Entry>& entries, std::int64_t bytes_max, const char* reason) {
  struct Share {
    std::deque<Entry*> entries;
    std::int64_t bytes = 0;
    std::int64_t limit = INT64_MAX;
  };
  std::ranges::stable_sort(entries, {}, &Entry::time_ms);
  std::map<std::string, Share> shares;
  std::int64_t total = 0;
  for (Entry& entry : entries) {
    if (entry.bytes == 0) continue;
    Share& share = shares[entry.owner];
    if (share.entries.empty() && limit_of_tenant) share.limit = limit_of_tenant(entry.owner).value_or(INT64_MAX);
    share.entries.push_back(&entry);
    share.bytes += entry.bytes;
    total += entry.bytes;
  }
  const auto rank = [](const auto& one) { return std::pair(one.second.bytes > one.second.limit, one.second.bytes); };
  while (total > 0) {
    Share& share = std::ranges::max_element(shares, {}, rank)->second;
    const bool exceeds_limit = share.bytes > share.limit;
    if (!exceeds_limit && total <= bytes_max) break;
    Entry& entry = *share.entries.front();
    share.entries.pop_front();
    share.bytes -= entry.bytes;
    total -= std::exchange(entry.bytes, 0);
    if (const auto held = holds_.find(entry.id); held != holds_.end()) {
      held->second.is_room_needed = true;
      continue;
    }
    const auto remove = [&] {
      if (entry.is_of_records) return storage::remove_kept_segments(logs_.disk(), entry.path).run_inline();
      return storage::remove_kept_log(logs_.disk(), entry.path).run_inline();
    };
    const auto removed = co_await pool_.run(remove);
    static thread_local LogRateLimiter limiter;
    if (limiter.admits(Shard::current()->clock().now()))
      log_warn("Removing a deleted partition before its time", field("dir", entry.path),
               field("reason", exceeds_limit ? "its tenant's limit is reached" : reason),
               field("error", removed ? "" : removed.error().message()));
  }
}

}  // namespace muir::server
