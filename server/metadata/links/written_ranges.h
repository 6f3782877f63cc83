#pragma once

#include <algorithm>
#include <cstdint>
#include <vector>

#include <boost/describe/class.hpp>

namespace muir::server {

// The offsets from `begin` up to `end`.
struct WrittenRange {
  std::int64_t begin = 0;
  std::int64_t end = 0;
};
BOOST_DESCRIBE_STRUCT(WrittenRange, (), (begin, end))

using WrittenRanges = std::vector<WrittenRange>;

// Extends the last range if `next` continues it, and appends `next` otherwise.
inline void add_range(WrittenRanges& ranges, WrittenRange next) {
  if (ranges.empty() || ranges.back().end != next.begin) return ranges.push_back(next);
  ranges.back().end = next.end;
}

// Returns whether `stored`, which is sorted, has an offset from `from` on that is in none of the `known` ranges.
inline bool has_other_offsets(const WrittenRanges& stored, std::int64_t from, WrittenRanges known) {
  std::ranges::sort(known, {}, &WrittenRange::begin);
  auto next = known.begin();
  for (const WrittenRange& range : stored) {
    from = std::max(from, range.begin);
    for (; next != known.end() && next->begin <= from; ++next) from = std::max(from, next->end);
    if (from < range.end) return true;
  }
  return false;
}

}  // namespace muir::server
