#include "storage/log/recovery/lost_records.h"

#include <algorithm>
#include <array>

#include "storage/log/files/clean_shutdown_file.h"
#include "storage/log/files/log_directory.h"
#include "storage/log/segment/segment.h"

namespace muir::storage {
namespace {

// Returns the position in the last entry of an offset index, or 0.
std::uint32_t last_indexed_position(Disk& disk, const std::string& path) {
  std::array<std::byte, sizeof(std::uint32_t)> position{};
  const auto file = disk.open(path, OpenMode::read).get();
  if (!file) return 0;
  const auto size = (*file)->size().get();
  if (!size || *size < position.size()) return 0;
  const auto read = (*file)->read(*size - position.size(), position).get();
  return read ? load_big_endian<std::uint32_t>(position.data()) : 0;
}

std::optional<Offset> last_base_offset(Disk& disk, const std::string& directory) {
  const auto names = disk.list(directory).get();
  if (!names) return std::nullopt;
  for (auto name = names->rbegin(); name != names->rend(); ++name) {
    const auto offset = offset_of_file(*name);
    if (offset && *name == offset_file_name(*offset, kLogSuffix)) return offset;
  }
  return std::nullopt;
}

bool reaches(Disk& disk, const std::string& directory, Offset end) {
  const auto base_offset = last_base_offset(disk, directory);
  if (!base_offset) return end <= Offset{0};
  const auto status = disk.status(directory + "/" + offset_file_name(*base_offset, kLogSuffix)).get();
  if (!status || !*status) return false;
  if ((*status)->size_bytes == 0) return end <= *base_offset;
  const auto segment = Segment::existing({disk, directory, *base_offset}, LogConfig{}, **status, 0);
  const auto reaches_from = [&](std::uint32_t position) {
    const auto next = segment->read_next_offset_from(position).run_inline();
    if (!next) return next.error() == std::errc::permission_denied;  // Loading takes the directory offline.
    if (*next <= end) return *next == end;
    const auto is_contiguous = segment->is_contiguous().run_inline();  // Otherwise a base offset may be damaged.
    return is_contiguous && *is_contiguous;
  };
  const std::uint32_t indexed =
      last_indexed_position(disk, directory + "/" + offset_file_name(*base_offset, kIndexSuffix));
  // The index may be the damaged file.
  return (indexed > 0 && indexed < segment->size_bytes() && reaches_from(indexed)) || reaches_from(0);
}

// A clean stop leaves each recovery point at the end of its log.  The high watermarks are the next best, but Apache
// Kafka leaves their file as it is when the last partition leaves a directory.
OffsetCheckpoint ends_at_clean_stop(Disk& disk, const std::string& log_dir, const std::set<PartitionName>& present) {
  const auto stop = read_clean_shutdown(disk, log_dir).run_inline();
  if (!stop || !stop->was_clean) return {};
  OffsetCheckpoint ends;
  if (auto points = read_offset_checkpoint(disk, log_dir, kRecoveryPointCheckpoint).run_inline())
    ends = std::move(*points);
  if (const auto watermarks = read_offset_checkpoint(disk, log_dir, kReplicationCheckpoint).run_inline()) {
    for (const auto& [name, watermark] : *watermarks) {
      if (!present.contains(name)) continue;
      Offset& end = ends.try_emplace(name, watermark).first->second;
      if (Offset{1} < watermark) end = std::max(end, watermark);  // A replica that was created empty stores 1.
    }
  }
  std::erase_if(ends, [](const auto& entry) { return entry.second <= Offset{0}; });
  for (const PartitionName& name : present) ends.try_emplace(name, 0);  // Their ends have to be readable.
  return ends;
}

}  // namespace

LostRecords find_lost_records(Disk& disk, const std::string& log_dir) {
  LostRecords lost;
  const auto found = list_partitions(disk, log_dir).run_inline();
  if (!found) return lost;          // Loading takes the directory offline.
  std::set<PartitionName> futures;  // Checkpoints have them under the names of their partitions.
  for (const FoundPartition& one : *found) {
    if (one.name.state == PartitionDirectory::State::live) lost.present.insert({one.name.topic, one.name.partition});
    if (one.name.state == PartitionDirectory::State::future) futures.insert({one.name.topic, one.name.partition});
  }
  for (const auto& [name, end] : ends_at_clean_stop(disk, log_dir, lost.present)) {
    if (!lost.present.contains(name)) {
      if (!futures.contains(name)) lost.missing.insert(name);
    } else if (!reaches(disk, log_dir + "/" + partition_directory_name(name.topic, name.partition), end)) {
      lost.shortened.insert(name);
    }
  }
  return lost;
}

}  // namespace muir::storage
