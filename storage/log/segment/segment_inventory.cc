#include "storage/log/segment/segment_inventory.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "storage/disk/descriptor_reserve.h"
#include "storage/log/files/checkpoint_file.h"
#include "wire/base/java_integer.h"
#include "wire/record/crc32c.h"

namespace muir::storage {
namespace {

std::string inventory_line(Offset base_offset, const SegmentInventory::Entry& entry) {
  const std::string fields = std::to_string(base_offset.value) + " " + std::to_string(entry.size_bytes) + " " +
                             std::to_string(entry.abort_checksum);
  return fields + " " + std::to_string(wire::crc32c(as_bytes(fields)));
}

}  // namespace

SegmentInventory SegmentInventory::parse(std::string_view text) {
  SegmentInventory inventory;
  const auto lines = parse_checkpoint(text);
  if (!lines) return inventory;
  for (const std::string_view line : *lines) {
    const auto fields = split_fields(line);
    if (fields.size() != 4) continue;
    const auto number = [&fields](std::size_t i) { return parse_java_integer<std::int64_t>(fields[i]).value_or(0); };
    const Entry entry{number(1), number(2)};
    if (line == inventory_line(Offset{number(0)}, entry)) inventory.stored_[Offset{number(0)}] = entry;
  }
  return inventory;
}

// Entries below the offset 0 are not of segments.
bool SegmentInventory::has_sizes() const {
  return std::any_of(stored_.lower_bound(Offset{0}), stored_.end(),
                     [](const auto& one) { return one.second.size_bytes != kAnySize; });
}

SegmentInventory::Entries SegmentInventory::without_sizes() const {
  Entries entries = stored_;
  for (auto one = entries.lower_bound(Offset{0}); one != entries.end(); ++one) one->second.size_bytes = kAnySize;
  return entries;
}

bool SegmentInventory::has_other_aborts(Segment& segment) const {
  const auto found = stored_.find(segment.base_offset());
  return found != stored_.end() && found->second.abort_checksum != segment.transaction_index().checksum();
}

bool SegmentInventory::has_other_size(const Segment& segment) const {
  const auto found = stored_.find(segment.base_offset());
  return found != stored_.end() && found->second.size_bytes != kAnySize &&
         found->second.size_bytes != segment.size_bytes();
}

Task<Result<void>> SegmentInventory::write(Disk& disk, const std::string& directory, Entries entries) {
  if (entries == stored_) co_return ok();
  std::vector<std::string> lines;
  lines.reserve(entries.size());
  for (const auto& [base_offset, entry] : entries) lines.push_back(inventory_line(base_offset, entry));
  const std::string path = directory + "/" + std::string(kSegmentInventoryFile);
  const auto written = co_await write_text(disk, path, format_checkpoint(lines));
  if (written) stored_ = std::move(entries);
  if (written || (!is_out_of_space(written.error()) && !is_out_of_descriptors(written.error()))) co_return written;
  stored_.clear();
  co_return co_await disk.remove(path);
}

SegmentInventory::Entry checksum_of_epochs(const LeaderEpochs& epochs, Offset end) {
  const auto& entries = epochs.entries();
  std::string text;
  for (const auto& [epoch, start] : entries)
    if (start < end) text += std::to_string(epoch.value) + " " + std::to_string(text.empty() ? 0 : start.value) + "\n";
  return {end.value, wire::crc32c(as_bytes(text))};
}

}  // namespace muir::storage
