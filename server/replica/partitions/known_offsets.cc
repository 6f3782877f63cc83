#include "server/replica/partitions/known_offsets.h"

#include <algorithm>

namespace muir::server {

std::string_view name_of(OffsetFile file) {
  if (file == OffsetFile::recovery_points) return storage::kRecoveryPointCheckpoint;
  return file == OffsetFile::log_start_offsets ? storage::kLogStartCheckpoint : storage::kReplicationCheckpoint;
}

void KnownOffsets::set(const storage::PartitionName& name, const LogOffsets& offsets) {
  if (!is_outdated(name)) logs_.insert_or_assign(name, offsets);
}

void KnownOffsets::remove(const storage::PartitionName& name) {
  logs_.erase(name);
  removed_[name] = ++removals_;
}

storage::OffsetCheckpoint KnownOffsets::content_of(OffsetFile file) const {
  storage::OffsetCheckpoint content;
  for (const auto& [name, offsets] : logs_) {
    if (file == OffsetFile::recovery_points) {
      content.emplace_hint(content.end(), name, offsets.recovery_point);
    } else if (file == OffsetFile::high_watermarks) {
      content.emplace_hint(content.end(), name, offsets.high_watermark);
    } else if (Offset{0} < offsets.log_start_offset) {
      content.emplace_hint(content.end(), name, offsets.log_start_offset);
    }
  }
  return content;
}

void KnownOffsets::note_written(OffsetFile file, std::uint64_t removals) {
  written_after_[static_cast<std::size_t>(file)] = removals;
  const std::uint64_t in_all_files = std::ranges::min(written_after_);
  std::erase_if(removed_, [in_all_files](const auto& entry) { return entry.second <= in_all_files; });
}

}  // namespace muir::server
