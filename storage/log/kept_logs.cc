#include "storage/log/kept_logs.h"

#include <sstream>

#include <fmt/format.h>

#include "storage/disk/atomic_file.h"
#include "storage/encryption/log_cipher.h"
#include "storage/log/deletable_segments.h"
#include "storage/log/log_state.h"
#include "storage/log/partition_metadata.h"

namespace muir::storage {
namespace {

constexpr std::uint64_t kKeptFileBytesMax = 1 << 20;

std::string kept_ending(PartitionId partition, const Uuid& id) {
  return fmt::format("-{}.{:016x}{:016x}{}", partition.value, load_big_endian<std::uint64_t>(id.bytes.data()),
                     load_big_endian<std::uint64_t>(id.bytes.data() + 8), kStrayDirSuffix);
}

std::string kept_file(const std::string& directory, std::string_view name) {
  return fmt::format("{}/{}", directory, name);
}

Task<Result<void>> copy_file_head(Disk& disk, FilePtr from, std::uint64_t size, std::string path) {
  const auto before = co_await disk.status(path);
  if (before && *before && (*before)->size_bytes == size) co_return ok();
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
  return mark;
}

Task<std::optional<KeptMark>> read_kept_mark(Disk& disk, std::string directory) {
  const auto bytes = co_await read_file(disk, kept_file(directory, kRemainsFile), kKeptFileBytesMax);
  if (!bytes || !*bytes) co_return std::nullopt;
  co_return parse_kept_mark(as_text(**bytes));
}

Task<Result<void>> write_kept_mark(Disk& disk, std::string directory, KeptMark mark) {
  const std::string text = fmt::format("{} {} {} {} {:d}\n", mark.start.value, mark.high_watermark.value,
                                       mark.end.value, mark.leader_epoch.value, mark.is_whole);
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

Task<Result<void>> remove_kept_segments(Disk& disk, std::string directory) {
  const auto names = co_await disk.list(directory);
  if (!names) co_return names.error();
  Result<void> done = ok();
  for (const std::string& name : *names) {
    const std::string path = kept_file(directory, name);
    if (done && offset_of_file(name)) done = co_await disk.remove(path);
  }
  co_return done;
}

SegmentKeeper::SegmentKeeper(LogState& log)
    : log_(log),
      path_(log.config.kept_id.is_zero() || log.name.state != PartitionDirectory::State::live
                ? ""
                : kept_log_path(parent_directory(log.directory), log.name.topic, log.name.partition,
                                log.config.kept_id)) {}

Task<void> SegmentKeeper::note_start() {
  if (path_.empty()) co_return;
  const Uuid id = log_.config.kept_id;
  const KeptMark mark{log_.log_start_offset, log_.log_start_offset, log_.log_start_offset};
  const auto known = co_await read_kept_mark(log_.disk, path_);
  if (known) co_return;
  auto done = co_await log_.disk.create_directory(path_);
  if (done) done = co_await write_partition_metadata(log_.disk, path_, id);
  if (done) done = co_await write_kept_mark(log_.disk, path_, mark);
  const std::string parent = parent_directory(path_);
  if (done) done = co_await log_.disk.sync_directory(parent);
  if (!done) static_cast<void>(co_await remove_partition_directory(log_.disk, path_));
}

// A gap could hide the marker of an aborted transaction, so the segments before one go.
Task<Result<void>> SegmentKeeper::extend(KeptMark mark, Offset from, Offset to) {
  Result<void> done = ok();
  if (mark.end < from) done = co_await remove_kept_segments(log_.disk, path_);
  auto keys = co_await read_file(log_.disk, kept_file(log_.directory, kEncryptionMetadataFile), kKeptFileBytesMax);
  if (!keys) co_return keys.error();
  if (done && *keys)
    done = co_await write_atomically(log_.disk, kept_file(path_, kEncryptionMetadataFile), std::move(**keys));
  mark.end = mark.high_watermark = std::max(to, mark.start);
  mark.leader_epoch = log_.epochs.epochs().latest_epoch().value_or(kNoEpoch);
  if (done) done = co_await write_kept_mark(log_.disk, path_, mark);
  co_return done;
}

Task<std::size_t> SegmentKeeper::prepare(std::size_t count) {
  if (path_.empty() || count == 0 || log_.log_start_offset < log_.segments[count]->base_offset()) co_return count;
  auto mark = co_await read_kept_mark(log_.disk, path_);
  if (!mark) co_return count;
  LogConfig former = log_.config;
  former.retention_ms = former.former_retention_ms;
  former.retention_bytes = former.former_retention_bytes;
  const DeletableSegments anyway(
      log_.segments, former, {log_.log_start_offset, log_.high_watermark, log_.log_end_offset}, RetentionKind::total);
  const std::size_t expired = std::min(count, std::max(anyway.by_size(), anyway.by_time(log_.clock.wall_ms())));
  const Offset from = log_.segments[expired]->base_offset();
  if (expired > 0) mark->start = std::max(mark->start, from);
  const auto extended = co_await extend(*mark, from, log_.segments[count]->base_offset());
  co_return extended ? expired : count;
}

Task<Result<Offset>> SegmentKeeper::copy_head() {
  std::optional<KeptMark> mark;
  if (!path_.empty()) mark = co_await read_kept_mark(log_.disk, path_);
  if (!mark) co_return Errc::closed;
  const auto first = log_.segments.first();
  if (log_.log_start_offset <= std::max(first->base_offset(), mark->start)) co_return mark->end;
  const auto last = co_await first->locate(log_.log_start_offset + -1);
  if (!last) co_return last.error();
  const auto file = co_await first->file();
  if (!file) co_return file.error();
  const Offset end = *last ? (*last)->header.last_offset() + 1 : log_.log_start_offset;
  const std::uint64_t size = *last ? (*last)->position + (*last)->header.size_bytes : first->size_bytes();
  auto done = co_await extend(*mark, first->base_offset(), first->base_offset());
  if (done)
    done = co_await copy_file_head(log_.disk, *file, size,
                                   kept_file(path_, offset_file_name(first->base_offset(), kLogSuffix)));
  mark->end = end;
  if (done) done = co_await extend(*mark, end, end);
  if (!done) co_return done.error();
  co_return end;
}

}  // namespace muir::storage
