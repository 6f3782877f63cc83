#include "server/replica/directories/known_offsets.h"

#include <algorithm>
#include <utility>

namespace muir::server {
namespace {

Offset offset_in(OffsetFile file, const LogOffsets& offsets) {
  if (file == OffsetFile::recovery_points) return offsets.recovery_point;
  return file == OffsetFile::log_start_offsets ? offsets.log_start_offset : offsets.high_watermark;
}

}  // namespace

std::string_view name_of(OffsetFile file) {
  if (file == OffsetFile::recovery_points) return storage::kRecoveryPointCheckpoint;
  return file == OffsetFile::log_start_offsets ? storage::kLogStartCheckpoint : storage::kReplicationCheckpoint;
}

bool KnownOffsets::set(const storage::PartitionName& name, const LogOffsets& offsets) {
  if (is_outdated(name)) return false;
  const auto [entry, is_new] = slots_by_name_.try_emplace(name);
  if (is_new) entry->second = take_free_slot();
  Slot& slot = slots_[entry->second];
  for (const OffsetFile file : kOffsetFiles)
    if (is_new || offset_in(file, slot.offsets) != offset_in(file, offsets)) note_change(file, entry->second);
  slot = {&entry->first, offsets};
  return true;
}

// The files may have a name that has no slot, so they change in any case.
void KnownOffsets::remove(const storage::PartitionName& name) {
  removed_[name] = ++removals_;
  for (File& file : files_) ++file.version;
  const auto entry = slots_by_name_.extract(name);
  if (entry.empty()) return;
  slots_[entry.mapped()].name = nullptr;
  free_slots_.push_back(entry.mapped());
  for (const OffsetFile file : kOffsetFiles) note_change(file, entry.mapped());
}

std::size_t KnownOffsets::take_free_slot() {
  if (free_slots_.empty()) {
    if (slots_.size() % kLogsPerBlock == 0)
      for (File& file : files_) file.blocks.emplace_back();
    slots_.emplace_back();
    return slots_.size() - 1;
  }
  const std::size_t slot = free_slots_.back();
  free_slots_.pop_back();
  return slot;
}

void KnownOffsets::note_change(OffsetFile file, std::size_t slot) {
  File& changed = of(file);
  ++changed.version;
  const std::size_t block = slot / kLogsPerBlock;
  if (!std::exchange(changed.blocks[block].is_stale, true)) changed.stale_blocks.push_back(block);
}

bool KnownOffsets::format_block(OffsetFile file) {
  std::vector<std::size_t>& stale = of(file).stale_blocks;
  if (stale.empty()) return false;
  const std::size_t first = stale.back() * kLogsPerBlock;
  Block& block = of(file).blocks[stale.back()];
  stale.pop_back();
  block = {};
  for (std::size_t i = first; i < std::min(first + kLogsPerBlock, slots_.size()); ++i) {
    const Offset offset = offset_in(file, slots_[i].offsets);
    if (slots_[i].name == nullptr || (file == OffsetFile::log_start_offsets && offset <= Offset{0})) continue;
    storage::add_offset_checkpoint_line(block.text, *slots_[i].name, offset);
    ++block.lines;
  }
  return true;
}

KnownOffsets::Text KnownOffsets::text_of(OffsetFile file) {
  while (format_block(file)) {
  }
  std::size_t lines = 0, bytes = 0;
  for (const Block& block : of(file).blocks) {
    lines += block.lines;
    bytes += block.text.size();
  }
  std::string text = storage::offset_checkpoint_header(lines);
  text.reserve(text.size() + bytes);
  for (const Block& block : of(file).blocks) text += block.text;
  return {std::move(text), of(file).version, removals_};
}

void KnownOffsets::note_written(OffsetFile file, const Text& written) {
  of(file).written_version = written.version;
  of(file).written_removals = written.removals;
  std::uint64_t in_all_files = removals_;
  for (const File& one : files_) in_all_files = std::min(in_all_files, one.written_removals);
  std::erase_if(removed_, [in_all_files](const auto& entry) { return entry.second <= in_all_files; });
}

}  // namespace muir::server
