#include "storage/log/segment/shortened_segment.h"

#include <limits>

#include "storage/log/files/file_names.h"

namespace muir::storage {
namespace {

// An index that cannot be read counts as empty: it is rebuilt next, which reports the errors of the disk.
template <class Entry>
std::optional<Entry> read_last_entry(Disk& disk, const std::string& directory, Offset base_offset,
                                     std::string_view suffix) {
  IndexTable<Entry> table(disk, directory + "/" + offset_file_name(base_offset, suffix), base_offset, 0);
  return table.load().run_inline() ? table.last() : std::nullopt;
}

}  // namespace

Result<std::optional<ShortenedSegment>> check_for_lost_end(Disk& disk, const std::string& directory, Segment& segment,
                                                           Offset next_base_offset) {
  using Found = std::optional<ShortenedSegment>;
  constexpr std::uint32_t kPositionMax = std::numeric_limits<std::int32_t>::max();
  const Offset base_offset = segment.base_offset();
  auto last = read_last_entry<OffsetPosition>(disk, directory, base_offset, kIndexSuffix);
  if (!last) {
    // A small segment has only an entry in its time index, which proves that the file was not empty.
    const auto latest = read_last_entry<TimestampOffset>(disk, directory, base_offset, kTimeIndexSuffix);
    if (latest) last = OffsetPosition{latest->offset, 0};
  }
  if (!last || last->position < segment.size_bytes() || last->position >= kPositionMax) return Found();
  if (last->offset < base_offset || next_base_offset <= last->offset) return Found();
  const auto end = segment.read_next_offset_from(0).run_inline();
  if (!end && !is_damage(end.error())) return end.error();
  if (end && last->offset < *end) return Found();
  return Found({.indexed_bytes = last->position + 1, .is_torn = !end});
}

}  // namespace muir::storage
