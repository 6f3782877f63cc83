#include "server/kraft/quorum/log/log_inspection.h"

#include <algorithm>
#include <limits>
#include <set>
#include <utility>
#include <vector>

#include <fmt/format.h>

#include "server/errors/quorum_errc.h"
#include "server/kraft/quorum/log/metadata_batch.h"
#include "server/kraft/quorum/log/snapshot_file.h"
#include "server/kraft/quorum/log/synced_end_file.h"
#include "storage/log/batches/batch_scanner.h"
#include "storage/log/files/clean_shutdown_file.h"
#include "storage/log/files/file_names.h"

namespace muir::server {
namespace {

using storage::OffsetAndEpoch;

// Behind a damaged batch, so many bytes contain a whole other one.
constexpr std::uint32_t kSearchBytesMax = 2 * kMetadataBatchBytesMax;
constexpr std::uint64_t kSegmentBytesMax = std::numeric_limits<std::int32_t>::max();

// What the names of the files say.
struct Files {
  std::set<Offset> segments;
  OffsetAndEpoch snapshot = storage::kBootstrapSnapshotId;  // The newest.
  // A clean stop leaves a producer snapshot at the end of the synced log, in Apache Kafka too.
  Offset end_at_clean_stop{0};
};

// How far the batches are intact and continue each other.
struct Walk {
  OffsetAndEpoch end = storage::kBootstrapSnapshotId;
  std::optional<std::string> flaw;  // What ends the walk before the end of the files.
  bool has_records_behind_flaw = false;
};

Files files_of(const std::vector<std::string>& names) {
  Files files;
  std::vector<Offset> producer_snapshots;
  for (const std::string& name : names) {
    const auto snapshot = parse_snapshot_name(name);
    if (snapshot && snapshot->state == SnapshotName::State::complete)
      files.snapshot = std::max(files.snapshot, snapshot->id);
    const auto offset = storage::offset_of_file(name);
    if (!offset) continue;
    if (name == storage::offset_file_name(*offset, storage::kLogSuffix)) files.segments.insert(*offset);
    if (name == storage::offset_file_name(*offset, storage::kSnapshotSuffix)) producer_snapshots.push_back(*offset);
  }
  // The others were taken when a segment began, perhaps before a sync.
  for (const Offset offset : producer_snapshots)
    if (!files.segments.contains(offset)) files.end_at_clean_stop = std::max(files.end_at_clean_stop, offset);
  return files;
}

// Returns whether an intact batch that could follow `end` begins anywhere in `bytes`.
bool contains_batch(ByteView bytes, Offset end) {
  for (; bytes.size() >= wire::kBatchHeaderBytes; bytes = bytes.subspan(1)) {
    const auto batch = wire::BatchView::parse(bytes);
    if (!batch || batch->base_offset() < end || batch->base_offset() - end > std::int64_t{kSearchBytesMax}) continue;
    if (batch->crc_is_valid()) return true;
  }
  return false;
}

Task<Result<bool>> has_batch_behind(storage::FilePtr file, std::uint32_t position, std::uint32_t size, Offset end) {
  if (size - position > kSearchBytesMax) co_return true;
  OwnedBytes bytes(size - position - 1);
  const auto read = co_await file->read(position + 1, bytes);
  if (!read) co_return read.error();
  co_return contains_batch(ByteView(bytes).first(*read), end);
}

// Moves `end` over the intact batches of a segment.  Returns their size.  A batch's CRC does not cover its offset and
// its epoch.
Task<Result<std::uint32_t>> walk_batches(storage::FilePtr file, std::uint32_t size, OffsetAndEpoch& end) {
  storage::BatchScanner scanner(std::move(file), 0, size, storage::BatchScanner::kSequentialChunkBytes);
  std::uint32_t intact_bytes = 0;
  for (;;) {
    const auto batch = co_await scanner.next();
    if (!batch && !storage::is_damage(batch.error())) co_return batch.error();
    if (!batch || !*batch) co_return intact_bytes;
    const auto checked = co_await scanner.check_crc();
    if (!checked && !storage::is_damage(checked.error())) co_return checked.error();
    const storage::BatchHeader& header = (*batch)->header;
    if (!checked || header.base_offset != end.offset || header.leader_epoch < end.epoch) co_return intact_bytes;
    // Each epoch begins with a control batch.  A damaged one would make this log win elections.
    if (Epoch{0} < end.epoch && end.epoch < header.leader_epoch && !header.is_control()) co_return intact_bytes;
    end = {header.last_offset() + 1, header.leader_epoch};
    intact_bytes = (*batch)->end_position();
  }
}

Task<Result<void>> walk_segment(storage::Disk& disk, std::string directory, Offset base_offset, Walk& walk) {
  const std::string name = storage::offset_file_name(base_offset, storage::kLogSuffix);
  const std::string path = directory + "/" + name;
  const auto file = co_await disk.open(path, storage::OpenMode::read);
  if (!file) co_return file.error();
  const auto file_size = co_await (*file)->size();
  if (!file_size) co_return file_size.error();
  const auto size = static_cast<std::uint32_t>(std::min(*file_size, kSegmentBytesMax));
  if (size == 0 && base_offset <= walk.end.offset) co_return ok();  // It may be left from a roll that was undone.
  if (!walk.flaw && base_offset != walk.end.offset)
    walk.flaw = fmt::format("the records before {} end at offset {}", name, walk.end.offset.value);
  if (walk.flaw) {
    walk.has_records_behind_flaw |= size > 0;
    co_return ok();
  }
  const auto intact_bytes = co_await walk_batches(*file, size, walk.end);
  if (!intact_bytes) co_return intact_bytes.error();
  if (*intact_bytes == size) co_return ok();
  walk.flaw =
      fmt::format("{} has no intact batch at position {}, offset {}", name, *intact_bytes, walk.end.offset.value);
  const auto has_batch = co_await has_batch_behind(*file, *intact_bytes, size, walk.end.offset);
  if (!has_batch) co_return has_batch.error();
  walk.has_records_behind_flaw = *has_batch;
  co_return ok();
}

// `synced` is absent after a clean stop, and if the log was last written by Apache Kafka or an earlier release.  Then
// only a flaw at the very end counts as a torn write.
std::optional<std::string> damage_of(const Walk& walk, const Files& files, std::optional<OffsetAndEpoch> synced,
                                     bool was_clean) {
  if (walk.flaw && (was_clean || (!synced && walk.has_records_behind_flaw))) return walk.flaw;
  const Offset found = std::max(walk.end.offset, files.snapshot.offset);
  const Offset expected = synced ? synced->offset : files.end_at_clean_stop;
  if (expected <= found) return std::nullopt;
  if (walk.flaw) return fmt::format("{}, but the log was written up to offset {}", *walk.flaw, expected.value);
  // A program that does not know the SyncedEndFile has run since, and has followed a later leader.
  if (synced && synced->epoch < std::max(walk.end.epoch, files.snapshot.epoch)) return std::nullopt;
  return fmt::format("it ends at offset {}, but was written up to offset {}", found.value, expected.value);
}

}  // namespace

Task<Result<LogInspection>> inspect_metadata_log(storage::Disk& disk, std::string directory) {
  LogInspection inspection;
  const auto status = co_await disk.status(directory);
  if (!status) co_return status.error();
  if (!*status) co_return inspection;
  SyncedEndFile synced_end(disk, directory);
  const auto synced = co_await synced_end.read();
  if (!synced) co_return synced.error();
  const auto names = co_await disk.list(directory);
  if (!names) co_return names.error();
  const Files files = files_of(*names);

  Walk walk;
  if (!files.segments.empty()) walk.end.offset = *files.segments.begin();
  for (const Offset base_offset : files.segments) {
    const auto walked = co_await walk_segment(disk, directory, base_offset, walk);
    if (!walked) co_return walked.error();
  }
  if (walk.flaw) inspection.cut_at = walk.end.offset;
  // A log directory's file is removed only when its partitions are loaded, which is after the first fetches.
  const auto stop = co_await storage::read_clean_shutdown(disk, storage::parent_directory(directory));
  inspection.damage = damage_of(walk, files, *synced, !*synced && stop && stop->was_clean);
  co_return inspection;
}

std::string explain_open_failure(storage::Disk& disk, const std::string& directory, const Error& error) {
  if (error != QuorumErrc::damaged_log) return error.message();
  const auto inspection = inspect_metadata_log(disk, directory).run_inline();
  if (!inspection || !inspection->damage) return error.message();
  return fmt::format(
      "{}: {}.  Nothing was changed.  If other controllers have a leader, remove this directory, and the node copies "
      "the log again.  Otherwise see `muir recover-quorum --help`",
      error.message(), *inspection->damage);
}

}  // namespace muir::server
