#include "storage/log/recovery/kept_logs.h"

#include <sstream>
#include <utility>

#include <fmt/format.h>

#include "storage/disk/atomic_file.h"
#include "storage/encryption/log_cipher.h"
#include "storage/log/files/partition_metadata.h"
#include "storage/log/recovery/kept_pieces.h"
#include "storage/log/segment/deletable_segments.h"
#include "storage/log/state/log_state.h"

namespace muir::storage {
namespace {

constexpr std::uint64_t kKeptFileBytesMax = 1 << 20;
constexpr std::size_t kLackingRangesMax = 20'000;  // They fit into the mark.

std::string kept_ending(PartitionId partition, const Uuid& id) {
  return fmt::format("-{}.{:016x}{:016x}{}", partition.value, load_big_endian<std::uint64_t>(id.bytes.data()),
                     load_big_endian<std::uint64_t>(id.bytes.data() + 8), kStrayDirSuffix);
}

std::string kept_file(const std::string& directory, std::string_view name) {
  return fmt::format("{}/{}", directory, name);
}

bool is_at_end(std::istringstream& text) { return text.eof() || (text >> std::ws).eof(); }

// A crash can undo a removal that a replica has skipped.  Returns whether the mark has changed.
bool forget_undone_skip(KeptMark& mark, Offset log_start) {
  if (mark.knows_start || mark.start < mark.end || mark.start <= log_start) return false;
  mark.start = mark.high_watermark = mark.end = log_start;
  return true;
}

Task<Result<void>> copy_file_head(Disk& disk, FilePtr from, std::uint64_t size, std::string path) {
  const std::string temporary = path + std::string(kDeletedSuffix);
  const auto to = co_await disk.open(temporary, OpenMode::replace);
  if (!to) co_return to.error();
  OwnedBytes bytes;
  for (std::uint64_t position = 0; position < size; position += bytes.size()) {
    bytes.resize(std::min(size - position, kKeptFileBytesMax));
    const auto read = co_await from->read(position, bytes);
    if (!read || *read < bytes.size()) co_return Errc::corrupt_segment;
    const ByteView part = bytes;
    const auto written = co_await (*to)->write(position, std::span(&part, 1));
    if (!written) co_return written;
  }
  auto done = co_await (*to)->sync_data();
  if (done) done = co_await disk.rename(temporary, path);
  co_return done;
}

}  // namespace

std::string kept_log_path(const std::string& log_dir, std::string_view topic, PartitionId partition, const Uuid& id) {
  constexpr std::size_t kNameRoom = 254;  // The name grows by one before its removal.
  const std::string ending = kept_ending(partition, id);
  return kept_file(log_dir, topic.substr(0, kNameRoom - ending.size())) + ending;
}

bool is_kept_log(const FoundPartition& found, const Uuid& id) {
  return found.path.ends_with(kept_ending(found.name.partition, id));
}

std::optional<KeptMark> parse_kept_mark(std::string_view line) {
  std::istringstream text{std::string(line)};
  KeptMark mark;
  text >> mark.start.value >> mark.high_watermark.value >> mark.end.value >> mark.leader_epoch.value >> mark.is_whole;
  if (!text || mark.start < Offset{0} || mark.end < mark.start) return std::nullopt;
  if (is_at_end(text)) return mark;  // Of an earlier release.
  text >> mark.bytes >> mark.largest_timestamp >> mark.is_closed >> mark.is_whole >> mark.last_batch;
  text >> mark.knows_start >> mark.knows_end >> mark.is_tiered;
  for (Offset reached{0}; text && !is_at_end(text); reached = mark.lacking.back().end) {
    OffsetRange& range = mark.lacking.emplace_back();
    text >> range.begin.value >> range.end.value;
    if (!text || range.begin < reached || range.end <= range.begin || mark.end < range.end) return std::nullopt;
  }
  return text.fail() ? std::nullopt : std::optional(mark);
}

Task<std::optional<KeptMark>> read_kept_mark(Disk& disk, std::string directory) {
  const auto bytes = co_await read_file(disk, kept_file(directory, kRemainsFile), kKeptFileBytesMax);
  if (!bytes || !*bytes) co_return std::nullopt;
  co_return parse_kept_mark(as_text(**bytes));
}

Task<Result<void>> write_kept_mark(Disk& disk, std::string directory, KeptMark mark) {
  // Earlier releases read five numbers, and cannot fetch what is lacking.
  std::string text = fmt::format("{} {} {} {} {:d} {} {} {:d} {:d} {}", mark.start.value, mark.high_watermark.value,
                                 mark.end.value, mark.leader_epoch.value, mark.is_whole && mark.lacking.empty(),
                                 mark.bytes, mark.largest_timestamp, mark.is_closed, mark.is_whole, mark.last_batch);
  text += fmt::format(" {:d} {:d} {:d}", mark.knows_start, mark.knows_end, mark.is_tiered);
  for (const OffsetRange& range : mark.lacking) text += fmt::format(" {} {}", range.begin.value, range.end.value);
  text += '\n';
  OwnedBytes bytes(as_bytes(text).begin(), as_bytes(text).end());
  co_return co_await write_atomically(disk, kept_file(directory, kRemainsFile), std::move(bytes),
                                      NameDurability::with_directory);
}

Task<Result<void>> remove_kept_log(Disk& disk, std::string directory) {
  const std::string doomed = directory.substr(0, directory.size() - kStrayDirSuffix.size()).append(kDeleteDirSuffix);
  auto done = co_await disk.rename(directory, doomed);
  if (!done && done.error() == std::errc::no_such_file_or_directory) co_return ok();
  const std::string changed = done ? parent_directory(directory) : directory, mark = kept_file(directory, kRemainsFile);
  if (done) directory = doomed;
  if (!done) done = co_await disk.remove(mark);  // A full disk has no room for a new name.
  if (done) done = co_await disk.sync_directory(changed);
  if (done) done = co_await remove_partition_directory(disk, directory);
  co_return done;
}

Task<Result<void>> remove_kept_segments(Disk& disk, std::string directory, Offset end) {
  const auto names = co_await disk.list(directory);
  if (!names) co_return names.error();
  Result<void> done = ok();
  for (const std::string& name : *names) {
    const std::string path = kept_file(directory, name);
    if (done && offset_of_file(name).value_or(end) < end) done = co_await disk.remove(path);
  }
  co_return done;
}

Task<Result<SegmentFiles>> measure_segments(Disk& disk, std::string directory) {
  const auto names = co_await disk.list(directory);
  if (!names) co_return names.error();
  SegmentFiles files;
  for (const std::string& name : *names) {
    if (!name.ends_with(kLogSuffix)) continue;
    const std::string path = kept_file(directory, name);
    const auto status = co_await disk.status(path);
    if (!status) co_return status.error();
    if (*status) files.bytes += static_cast<std::int64_t>((*status)->size_bytes);
    files.last_path = path;
    if (!files.first) files.first = offset_of_file(name);
  }
  co_return files;
}

Task<std::int64_t> position_of_last_batch(Segment& segment, Offset end) {
  if (end <= segment.base_offset()) co_return -1;
  const auto last = co_await segment.locate(end + -1);
  co_return last && *last && (*last)->header.last_offset() + 1 == end ? std::int64_t{(*last)->position} : -1;
}

Task<bool> has_damaged_end(Disk& disk, std::string last_path, KeptMark mark) {
  if (mark.last_batch < 0) co_return false;
  const auto file = co_await disk.open(last_path, OpenMode::read);
  if (!file) co_return true;
  const auto size = co_await (*file)->size();
  if (!size || *size > INT32_MAX || *size <= static_cast<std::uint64_t>(mark.last_batch)) co_return true;
  BatchScanner scanner(*file, static_cast<std::uint32_t>(mark.last_batch), static_cast<std::uint32_t>(*size),
                       BatchScanner::kLookupChunkBytes);
  const auto batch = co_await scanner.next();
  if (!batch || !*batch || (*batch)->header.last_offset() + 1 != mark.end) co_return true;
  const auto checked = co_await scanner.check_crc();
  co_return !checked;
}

SegmentKeeper::SegmentKeeper(LogState& log) : log_(log), id_(log.config.kept_id), path_(path_of(id_)) {}

bool SegmentKeeper::is_live() const { return log_.name.state == PartitionDirectory::State::live; }

std::string SegmentKeeper::path_of(const Uuid& id) const {
  if (id.is_zero() || (!is_live() && log_.name.state != PartitionDirectory::State::future)) return "";
  return kept_log_path(parent_directory(log_.directory), log_.name.topic, log_.name.partition, id);
}

Task<void> SegmentKeeper::note_start() {
  std::optional<KeptMark> known;
  if (!path_.empty()) known = co_await read_kept_mark(log_.disk, path_);
  if (known) {
    const bool has_returned = is_live() && std::exchange(known->is_closed, false);  // To this disk, without a skip.
    if (forget_undone_skip(*known, log_.log_start_offset) || has_returned)
      static_cast<void>(co_await write_kept_mark(log_.disk, path_, *known));
    co_return;
  }
  if (!log_.config.former_kept_ids.empty()) static_cast<void>(co_await complete_newest(true, true));
  co_await begin_at(log_.log_start_offset, !is_live());
}

Task<void> SegmentKeeper::note_skip(Offset start) {
  if (start <= log_.log_start_offset) co_return;
  std::optional<KeptMark> mark;
  if (!path_.empty()) mark = co_await read_kept_mark(log_.disk, path_);
  static_cast<void>(co_await complete_newest(!mark, false));
  if (!mark) co_return co_await begin_at(start, true);
  if (!mark->is_closed) co_return;
  mark->is_closed = false;  // The replica has returned to this disk.
  static_cast<void>(co_await write_kept_mark(log_.disk, path_, *mark));
}

Task<void> SegmentKeeper::begin_at(Offset start, bool has_skipped) {
  if (path_.empty()) co_return;
  KeptMark mark{start, start, start};
  mark.knows_start = mark.knows_end = !has_skipped;
  auto done = co_await log_.disk.create_directory(path_);
  if (done) done = co_await write_partition_metadata(log_.disk, path_, id_);
  if (done) done = co_await write_kept_mark(log_.disk, path_, mark);
  const std::string parent = parent_directory(path_);
  if (done) done = co_await log_.disk.sync_directory(parent);
  if (!done) static_cast<void>(co_await remove_partition_directory(log_.disk, path_));
}

// Makes the kept log end at `from`, where the next records that it takes begin.
Task<Result<void>> SegmentKeeper::continue_at(const std::string& path, KeptMark& mark, Offset from) {
  const auto files = co_await measure_segments(log_.disk, path);
  if (!files) co_return files.error();
  if (files->bytes < mark.bytes) mark.is_whole = false;
  if (from < mark.end && log_.segments.floor(from) != SegmentList::kNone)
    co_return co_await cut_kept_log(log_.disk, path, mark, from);
  if (from <= mark.end) co_return ok();
  const bool begins_again = from <= mark.start || mark.lacking.size() >= kLackingRangesMax;
  if (begins_again) {
    mark.end = mark.start;
    mark.is_whole = true;
    mark.largest_timestamp = 0;
    mark.lacking.clear();
  }
  if (mark.end < from) {
    if (mark.lacking.empty() || mark.lacking.back().end < mark.end) mark.lacking.push_back({mark.end, from});
    mark.lacking.back().end = mark.end = from;
    mark.is_tiered |= log_.config.is_tiered;
    mark.largest_timestamp = std::max(mark.largest_timestamp, log_.clock.wall_ms());
  }
  mark.last_batch = -1;
  if (!begins_again) co_return ok();
  co_return co_await remove_kept_segments(log_.disk, path);
}

Task<Result<void>> SegmentKeeper::store(const std::string& path, KeptMark& mark) {
  auto keys = co_await read_file(log_.disk, kept_file(log_.directory, kEncryptionMetadataFile), kKeptFileBytesMax);
  if (!keys) co_return keys.error();
  Result<void> done = ok();
  if (*keys) done = co_await write_atomically(log_.disk, kept_file(path, kEncryptionMetadataFile), std::move(**keys));
  if (done) done = co_await log_.disk.sync_directory(path);
  const auto files = co_await measure_segments(log_.disk, path);
  if (!files) co_return files.error();
  mark.bytes = files->bytes;
  mark.high_watermark = mark.end;
  mark.leader_epoch = std::max(mark.leader_epoch, log_.epochs.epochs().latest_epoch().value_or(kNoEpoch));
  if (done) done = co_await write_kept_mark(log_.disk, path, mark);
  co_return done;
}

Task<std::size_t> SegmentKeeper::prepare(std::size_t count) {
  if (path_.empty() || !is_live() || count == 0 || log_.log_start_offset < log_.segments[count]->base_offset())
    co_return count;
  auto mark = co_await read_kept_mark(log_.disk, path_);
  if (!mark || mark->is_closed) co_return count;
  LogConfig former = log_.config;
  former.retention_ms = former.former_retention_ms;
  former.retention_bytes = former.former_retention_bytes;
  const DeletableSegments anyway(
      log_.segments, former, {log_.log_start_offset, log_.high_watermark, log_.log_end_offset}, RetentionKind::total);
  // Retention stops at the first segment that is too young, and that may be one that is kept or in the store.
  const std::int64_t now_ms = log_.clock.expiry_ms();
  const bool is_blocked = now_ms - mark->largest_timestamp <= former.retention_ms ||
                          (former.is_tiered && mark->end < log_.segments.first()->base_offset());
  const std::size_t expired = std::min(count, std::max(anyway.by_size(), is_blocked ? 0 : anyway.by_time(now_ms)));
  // A segment below the start belongs to the former kept log.
  std::size_t first = expired;
  while (first < count && log_.segments[first + 1]->base_offset() <= mark->start) ++first;
  const Offset from = log_.segments[first]->base_offset();
  if (expired > 0) mark->start = std::max(mark->start, from);
  mark->knows_start |= expired > 0;
  auto done = co_await continue_at(path_, *mark, from);
  // A segment that replaces its own head may have been compacted since.
  if (const Offset end = log_.segments[count]->base_offset(); first < count || mark->end < end) {
    mark->end = end;
    mark->last_batch = co_await position_of_last_batch(*log_.segments[count - 1], end);
  }
  for (std::size_t i = first; i < count; ++i)
    mark->largest_timestamp = std::max(mark->largest_timestamp, log_.segments[i]->largest_timestamp());
  if (done) done = co_await store(path_, *mark);
  co_return done ? first : count;
}

Task<void> SegmentKeeper::give_up() {
  static_cast<void>(co_await remove_kept_segments(log_.disk, path_));
  auto mark = co_await read_kept_mark(log_.disk, path_);
  if (!mark) co_return;
  mark->lacking.clear();
  static_cast<void>(co_await store(path_, *mark));
}

Task<void> SegmentKeeper::note_size() {
  auto mark = co_await read_kept_mark(log_.disk, path_);
  if (mark) static_cast<void>(co_await store(path_, *mark));
}

Task<Result<void>> SegmentKeeper::copy_head(const std::string& path, KeptMark& mark) {
  const Offset start = log_.log_start_offset;
  if (!is_live()) co_return ok();
  forget_undone_skip(mark, start);
  // A crash has interrupted a removal, and the records that were not moved are in the log again.
  const bool begins_at_segment = start == log_.segments.first()->base_offset();
  if (begins_at_segment && start < mark.end && mark.end <= log_.log_end_offset)
    co_return co_await continue_at(path, mark, start);
  if (start <= mark.start || (begins_at_segment && (!log_.config.is_tiered || start < mark.end))) co_return ok();
  auto done = co_await continue_at(path, mark, std::min(start, log_.segments.first()->base_offset()));
  for (std::size_t i = 0; done && i < log_.segments.size() && log_.segments[i]->base_offset() < start; ++i) {
    const auto segment = log_.segments[i];
    if (log_.end_offset_of(i) <= mark.start) continue;
    const auto last = co_await segment->locate(start + -1);
    if (!last) co_return last.error();
    const auto file = co_await segment->file();
    if (!file) co_return file.error();
    const std::uint64_t size = *last ? (*last)->end_position() : segment->size_bytes();
    const Offset end = *last ? (*last)->header.last_offset() + 1 : std::min(start, log_.end_offset_of(i));
    const std::int64_t last_batch = *last ? std::int64_t{(*last)->position} : -1;
    const std::string head = kept_file(path, offset_file_name(segment->base_offset(), kLogSuffix));
    const auto before = co_await log_.disk.status(head);
    const bool has_same_size = before && *before && (*before)->size_bytes == size;
    // The size alone does not tell, because compaction moves the batches.
    if (!has_same_size || mark.end != end || mark.last_batch != last_batch)
      done = co_await copy_file_head(log_.disk, *file, size, head);
    if (done) mark.end = end;
    if (done) mark.last_batch = last_batch;
    mark.largest_timestamp = std::max(mark.largest_timestamp, segment->largest_timestamp());
  }
  co_return done;
}

Task<Result<void>> SegmentKeeper::complete_newest(bool closes, bool knows_end) {
  std::vector<Uuid> ids = log_.config.former_kept_ids;
  ids.push_back(id_);
  for (; !ids.empty(); ids.pop_back()) {
    const std::string path = path_of(ids.back());
    std::optional<KeptMark> mark;
    if (!path.empty()) mark = co_await read_kept_mark(log_.disk, path);
    if (!mark) continue;
    if (mark->is_closed) break;
    const auto copied = co_await copy_head(path, *mark);
    mark->is_closed = closes;
    mark->knows_end = knows_end && is_live();
    if (closes && !copied) mark->is_whole = false;
    const auto stored = co_await store(path, *mark);
    if (copied && stored) break;
    const auto left = co_await log_.disk.status(path);
    if (left && !*left) break;  // An undelete or a purge has taken it meanwhile.
    co_return copied ? stored : copied;
  }
  co_return ok();
}

}  // namespace muir::storage
