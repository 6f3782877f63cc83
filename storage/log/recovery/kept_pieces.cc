#include "storage/log/recovery/kept_pieces.h"

#include <algorithm>
#include <set>

#include <fmt/format.h>

#include "storage/disk/atomic_file.h"
#include "storage/disk/file_system_space.h"
#include "storage/encryption/encrypted_batch.h"
#include "storage/encryption/log_cipher.h"
#include "storage/log/batches/batch_scanner.h"
#include "storage/log/files/file_names.h"

namespace muir::storage {
namespace {

constexpr std::size_t kKeptStepBytes = 1 << 20;
constexpr std::uint32_t kKeptScanBytesMax = 64 << 20;  // A step that only skips batches must end too.

std::string kept_segment_path(const std::string& directory, Offset base_offset) {
  return directory + "/" + offset_file_name(base_offset, kLogSuffix);
}

Task<Result<std::set<Offset>>> list_kept_segments(Disk& disk, std::string directory) {
  const auto names = co_await disk.list(directory);
  if (!names) co_return names.error();
  std::set<Offset> bases;
  for (const std::string& name : *names)
    if (const auto base = offset_of_file(name); base && name.ends_with(kLogSuffix)) bases.insert(*base);
  co_return bases;
}

// Adds the batches of `read` in this file to `batches`.
Task<Result<void>> collect_batches(FilePtr file, KeptRead read, KeptBatches& batches) {
  const auto size = co_await file->size();
  if (!size) co_return size.error();
  if (*size > INT32_MAX || read.position < 0 || *size < static_cast<std::uint64_t>(read.position))
    co_return Errc::corrupt_segment;
  const auto first = static_cast<std::uint32_t>(read.position);
  BatchScanner scanner(file, first, static_cast<std::uint32_t>(*size), BatchScanner::kSequentialChunkBytes);
  while (batches.bytes.size() < kKeptStepBytes && scanner.position() - first < kKeptScanBytesMax) {
    const auto batch = co_await scanner.next();
    if (!batch) co_return batch.error();
    if (!*batch && scanner.position() < *size) co_return Errc::corrupt_segment;
    if (!*batch || read.wanted.end <= (*batch)->header.last_offset()) co_return ok();
    const BatchHeader header = (*batch)->header;
    if (header.last_offset() < read.wanted.begin) continue;
    const auto checked = co_await scanner.check_crc();
    if (!checked) co_return checked;
    const auto bytes = co_await scanner.bytes();
    if (!bytes) co_return bytes.error();
    if (read.plain_end <= header.base_offset && !is_encrypted_batch(*bytes)) co_return Errc::corrupt_batch;
    batches.begin = std::min(batches.begin, header.base_offset);
    batches.bytes.insert(batches.bytes.end(), bytes->begin(), bytes->end());
  }
  batches.position = scanner.position();
  co_return ok();
}

// Removes the batches of a segment that reach `from`, and returns where they began.
Task<Result<Offset>> cut_kept_segment(Disk& disk, std::string path, Offset from) {
  const auto file = co_await disk.open(path, OpenMode::read_write);
  if (!file) co_return file.error();
  const auto size = co_await (*file)->size();
  if (!size || *size > INT32_MAX) co_return Errc::corrupt_segment;
  BatchScanner scanner(*file, 0, static_cast<std::uint32_t>(*size), BatchScanner::kSequentialChunkBytes);
  for (;;) {
    const auto batch = co_await scanner.next();
    if (!batch) co_return batch.error();
    if (!*batch) co_return from;
    if ((*batch)->header.last_offset() < from) continue;
    const auto cut = co_await (*file)->truncate((*batch)->position);
    if (!cut) co_return cut.error();
    const auto synced = co_await (*file)->sync_data();
    if (!synced) co_return synced.error();
    co_return std::min(from, (*batch)->header.base_offset);
  }
}

std::vector<OffsetRange> ranges_without(const std::vector<OffsetRange>& ranges, OffsetRange removed) {
  std::vector<OffsetRange> left;
  for (const OffsetRange& range : ranges) {
    if (range.begin < removed.begin) left.push_back({range.begin, std::min(range.end, removed.begin)});
    if (removed.end < range.end) left.push_back({std::max(range.begin, removed.end), range.end});
  }
  return left;
}

}  // namespace

std::vector<OffsetRange> held_ranges(const KeptMark& mark, const SegmentFiles& files, bool counts_store) {
  std::vector<OffsetRange> held;
  if (!mark.is_whole || files.bytes < mark.bytes) return held;
  const bool lacks_nothing = mark.lacking.empty() || (counts_store && mark.is_tiered);
  Offset begin = files.first.value_or(mark.end);
  if (!mark.lacking.empty()) begin = std::min(begin, mark.lacking.front().begin);
  begin = std::max(begin, mark.start);
  for (std::size_t i = 0; !lacks_nothing && i < mark.lacking.size(); ++i) {
    if (begin < mark.lacking[i].begin) held.push_back({begin, mark.lacking[i].begin});
    begin = std::max(begin, mark.lacking[i].end);
  }
  if (begin < mark.end) held.push_back({begin, mark.end});
  return held;
}

Task<Result<KeptBatches>> read_kept_batches(Disk& disk, std::string directory, KeptRead read) {
  const auto mark = co_await read_kept_mark(disk, directory);
  const auto files = co_await measure_segments(disk, directory);
  const auto bases = co_await list_kept_segments(disk, directory);
  if (!mark || !files || !bases) co_return Errc::closed;
  const auto has_wanted = [&read](const OffsetRange& range) {
    return range.begin <= read.wanted.begin && read.wanted.begin < read.wanted.end && read.wanted.end <= range.end;
  };
  if (std::ranges::none_of(held_ranges(*mark, *files, false), has_wanted)) co_return Errc::closed;
  const auto after = bases->lower_bound(read.wanted.end);
  if (after == bases->begin()) co_return Errc::closed;
  const Offset base_offset = *std::prev(after);
  const std::string path = kept_segment_path(directory, base_offset);
  const auto file = co_await disk.open(path, OpenMode::read);
  if (!file) co_return file.error();
  KeptBatches batches{std::max(base_offset, read.wanted.begin)};
  const auto collected = co_await collect_batches(*file, read, batches);
  if (!collected) co_return collected.error();
  co_return batches;
}

Task<Offset> plain_end_of_kept_log(Disk& disk, std::string directory) {
  const auto bytes = co_await read_file(disk, directory + "/" + std::string(kEncryptionMetadataFile), kKeptStepBytes);
  const auto metadata = bytes && *bytes ? EncryptionMetadata::parse(as_text(**bytes)) : std::nullopt;
  co_return metadata && !metadata->key_id.empty() ? metadata->plain_end_offset : Offset{INT64_MAX};
}

bool has_room_for_kept_bytes(Disk& disk, const std::string& directory, std::int64_t bytes, std::int64_t pending_bytes) {
  const auto space = file_system_space(directory);
  if (!space) return true;
  const std::int64_t left = space->usable_bytes - bytes, reserve = free_bytes_min(space->total_bytes);
  if (left > reserve) return true;
  const auto files = measure_segments(disk, directory).run_inline();
  return files && left > reserve / 100 && files->bytes + pending_bytes + bytes <= left / 10;
}

std::string fetched_segment_path(const std::string& directory) {
  return directory + "/fetched" + std::string(kDeletedSuffix);
}

Task<Result<void>> add_fetched_segment(Disk& disk, std::string directory, OffsetRange offsets) {
  auto mark = co_await read_kept_mark(disk, directory);
  const auto files = co_await measure_segments(disk, directory);
  if (!mark || !files || mark->bytes > files->bytes) co_return Errc::closed;
  std::vector<OffsetRange> left = ranges_without(mark->lacking, offsets);
  const bool extends =
      mark->lacking.empty() && files->first == offsets.end && offsets.begin < std::max(mark->start, offsets.end);
  if (!extends && left == mark->lacking) co_return Errc::closed;
  if (extends) mark->start = std::min(mark->start, offsets.begin);
  mark->lacking = std::move(left);
  mark->end = mark->high_watermark = std::max(mark->end, offsets.end);
  Result<void> done = ok();
  if (offsets.begin < offsets.end) {
    const std::string from = fetched_segment_path(directory), to = kept_segment_path(directory, offsets.begin);
    const auto status = co_await disk.status(from);
    if (!status) co_return status.error();
    if (*status) mark->bytes += static_cast<std::int64_t>((*status)->size_bytes);
    done = co_await disk.rename(from, to);
    if (done) done = co_await disk.sync_directory(directory);
  }
  if (done) done = co_await write_kept_mark(disk, directory, *mark);
  co_return done;
}

Task<Result<void>> cut_kept_log(Disk& disk, std::string directory, KeptMark& mark, Offset from) {
  const auto bases = co_await list_kept_segments(disk, directory);
  if (!bases) co_return bases.error();
  const bool is_replaced = !bases->empty() && *bases->rbegin() == from;
  const auto after = bases->lower_bound(from);
  const Offset last = after == bases->begin() || is_replaced ? from : *std::prev(after);
  const auto names = co_await disk.list(directory);
  if (!names) co_return names.error();
  for (const std::string& name : *names) {
    // Opening the log rebuilds the indexes of the last segment.
    const Offset base_offset = offset_of_file(name).value_or(kNoOffset);
    if (base_offset < last || (name.ends_with(kLogSuffix) && (is_replaced || base_offset < from))) continue;
    const std::string path = fmt::format("{}/{}", directory, name);
    const auto removed = co_await disk.remove(path);
    if (!removed) co_return removed;
  }
  if (is_replaced) co_return ok();
  if (last < from) {
    const auto cut = co_await cut_kept_segment(disk, kept_segment_path(directory, last), from);
    if (!cut) co_return cut.error();
    from = *cut;
  }
  mark.end = std::max(from, mark.start);
  mark.last_batch = -1;
  mark.lacking = ranges_without(mark.lacking, {from, Offset{INT64_MAX}});
  co_return ok();
}

}  // namespace muir::storage
