#include "server/replica/partitions/remains_keeper.h"

#include <algorithm>
#include <vector>

#include "server/runtime/log.h"
#include "storage/log/partition_metadata.h"
#include "storage/log/stray_directories.h"

namespace muir::server {
namespace {

constexpr std::int64_t kRemainsDirectoryBytes = 1 << 20;  // A directory counts as this much, which limits their number.
constexpr std::uint64_t kRemainsStepBytes = 4 << 20;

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
    : bytes_max_(config.number("muir.log.remains.max.bytes")),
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

Task<void> RemainsKeeper::remove_expired(MetadataImagePtr image) {
  if (image->last_offset == kNoOffset || (std::exchange(has_counted_, true) && used_bytes_ == 0)) co_return;
  const std::int64_t now_ms = Shard::current()->clock().wall_ms();
  const std::vector<LogManager::DirStatus> dirs = logs_.dirs();
  std::int64_t difference = -used_bytes_;
  for (const LogManager::DirStatus& dir : dirs) {
    if (!dir.is_online) continue;
    const auto remove = [&] { return remove_expired_in(dir.path, *image, now_ms); };
    const auto left = co_await pool_.run(remove);
    if (!left)
      log_warn("Cannot remove expired remains", field("dir", dir.path), field("error", left.error().message()));
    if (left) difference += *left;
  }
  used_bytes_ += difference;
}

// Returns the size of what is left.  Blocks.
Result<std::int64_t> RemainsKeeper::remove_expired_in(const std::string& log_dir, const MetadataImage& image,
                                                      std::int64_t now_ms) {
  const auto strays = storage::list_stray_directories(logs_.disk(), log_dir);
  if (!strays) return strays.error();
  std::int64_t left = 0;
  for (const storage::StrayDirectory& stray : *strays) {
    if (!stray.kept_at_ms) continue;
    const auto topic_id = storage::read_partition_metadata(logs_.disk(), stray.found.path).run_inline();
    const bool is_deleted = topic_id && *topic_id && image.topics.find(**topic_id) == nullptr;
    if (!is_deleted && now_ms - *stray.kept_at_ms < age_max_ms_) {
      left += kRemainsDirectoryBytes + static_cast<std::int64_t>(stray.size_bytes);
      continue;
    }
    const auto removed = storage::remove_partition_directory(logs_.disk(), stray.found.path).run_inline();
    if (!removed) return removed.error();
    log_info("Removed expired remains", field("dir", stray.found.path));
  }
  return left;
}

}  // namespace muir::server
