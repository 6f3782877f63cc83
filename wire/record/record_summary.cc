#include "wire/record/record_summary.h"

#include <algorithm>
#include <bit>
#include <cstring>
#include <limits>
#include <type_traits>

#include "wire/record/varint.h"

namespace muir::wire {
namespace {

// Where a walk stands; `is_sound` stays false once something was not as it should be, so that a record is checked once,
// at its end.
struct Walk {
  const std::byte* at;
  const std::byte* end;
  bool is_sound = true;

  std::size_t left() const { return static_cast<std::size_t>(end - at); }
};

template <class Bits>
inline std::make_signed_t<Bits> unzigzag(Bits bits) {
  return static_cast<std::make_signed_t<Bits>>((bits >> 1) ^ (~(bits & 1) + 1));
}

template <class Int>
Int take_long_varint(Walk& walk) {
  ByteView bytes(walk.at, walk.end);
  Int value = 0;
  if (!detail::read_varint(bytes, value)) walk.is_sound = false;
  walk.at = bytes.data();
  return value;
}

template <class Int>
inline Int walk_varint(Walk& walk) {
  using Bits = std::make_unsigned_t<Int>;
  if (walk.at == walk.end) return take_long_varint<Int>(walk);
  const auto first = std::to_integer<Bits>(walk.at[0]);
  if (first < 0x80) [[likely]] {
    walk.at += 1;
    return unzigzag(first);
  }
  if (walk.left() >= 2 && std::to_integer<Bits>(walk.at[1]) < 0x80) {
    const auto second = std::to_integer<Bits>(walk.at[1]);
    walk.at += 2;
    return unzigzag(static_cast<Bits>((first & 0x7f) | second << 7));
  }
  return take_long_varint<Int>(walk);
}

// A size and so many bytes; whether they are not null.
inline bool skip_sized(Walk& walk) {
  const auto size = walk_varint<std::int32_t>(walk);
  if (size < 0) return false;
  if (static_cast<std::size_t>(size) > walk.left()) [[unlikely]] {
    walk.is_sound = false;
    return true;
  }
  walk.at += size;
  return true;
}

void skip_headers(Walk& walk, std::int32_t count) {
  if (count < 0) walk.is_sound = false;
  for (; count > 0 && walk.is_sound; --count) {
    if (!skip_sized(walk)) walk.is_sound = false;  // A header has a key.
    skip_sized(walk);
  }
}

// The summary of the records that are checked so far.
struct Findings {
  std::int64_t delta_min = std::numeric_limits<std::int64_t>::max();
  std::int64_t delta_max = std::numeric_limits<std::int64_t>::min();
  bool all_have_keys = true;

  void add(std::int64_t timestamp_delta, bool has_key) {
    delta_min = std::min(delta_min, timestamp_delta);
    delta_max = std::max(delta_max, timestamp_delta);
    all_have_keys &= has_key;
  }
};

// Checks the record at the front of `section`, one byte after the other.  Returns its size, or 0 if it is invalid.
__attribute__((noinline)) std::size_t take_any_record(ByteView section, std::int32_t index, Findings& found) {
  Walk walk{section.data(), section.data() + section.size()};
  const auto size = walk_varint<std::int32_t>(walk);
  if (size <= 0 || static_cast<std::size_t>(size) > walk.left()) return 0;
  walk.end = walk.at + size;
  ++walk.at;  // Attributes: none are defined.
  const auto timestamp_delta = walk_varint<std::int64_t>(walk);
  const auto offset_delta = walk_varint<std::int32_t>(walk);
  found.add(timestamp_delta, skip_sized(walk));
  skip_sized(walk);
  skip_headers(walk, walk_varint<std::int32_t>(walk));
  const bool is_valid = walk.is_sound && walk.at == walk.end && offset_delta == index;
  return is_valid ? static_cast<std::size_t>(walk.end - section.data()) : 0;
}

std::uint64_t load_word(const std::byte* at) {
  static_assert(std::endian::native == std::endian::little);
  std::uint64_t word = 0;
  std::memcpy(&word, at, sizeof word);
  return word;
}

// Returns the zigzag value of the varint of kBytes, 1 or 2, that begins at byte kAt of `word`.
template <int kAt, int kBytes>
std::uint64_t varint_in(std::uint64_t word) {
  word >>= 8 * kAt;
  return kBytes == 1 ? word & 0x7f : (word & 0x7f) | (word >> 1 & 0x3f80);
}

// Where the fields of a record stand in its first word, if its size, timestamp delta and offset delta have these
// numbers of bytes, and the size of its key has one.
template <int kSizeBytes, int kTimestampBytes, int kOffsetBytes>
struct Layout {
  static constexpr int kTimestampAt = kSizeBytes + 1;
  static constexpr int kOffsetAt = kTimestampAt + kTimestampBytes;
  static constexpr int kKeyAt = kOffsetAt + kOffsetBytes;

  static constexpr std::uint64_t high_bit(int byte) { return std::uint64_t{0x80} << 8 * byte; }

  // Checks four varints at once: by their high bits, and by the sign of the size.
  static bool matches(std::uint64_t word) {
    constexpr std::uint64_t kChecked = (0x8080808080808080 >> 8 * (7 - kKeyAt)) | 1;
    constexpr std::uint64_t kSet = (kSizeBytes - 1) * high_bit(0) | (kTimestampBytes - 1) * high_bit(kTimestampAt) |
                                   (kOffsetBytes - 1) * high_bit(kOffsetAt);
    return (word & kChecked) == kSet;
  }
};

// A place in the records of a batch.
struct Position {
  const std::byte* at;
  const std::byte* end;
  std::int32_t index = 0;
};

// A key of 63 bytes, the longest with such a layout, and the size of the value end within so many bytes of a record.
constexpr std::ptrdiff_t kHeadBytesMax = 8 + 63 + 8;

// Passes the records that have one Layout.  Stops before any other record, and before an invalid one.
template <int kSizeBytes, int kTimestampBytes, int kOffsetBytes>
void take_run(Position& position, Findings& findings) {
  using L = Layout<kSizeBytes, kTimestampBytes, kOffsetBytes>;
  auto [at, end, index] = position;
  Findings found = findings;
  for (; end - at >= kHeadBytesMax; ++index) {
    const std::uint64_t word = load_word(at);
    const auto size = static_cast<std::ptrdiff_t>(kSizeBytes + varint_in<0, kSizeBytes>(word) / 2);
    if (!L::matches(word) || varint_in<L::kOffsetAt, kOffsetBytes>(word) != 2 * std::uint64_t(index)) break;
    const std::int64_t key_size = unzigzag(varint_in<L::kKeyAt, 1>(word));
    std::ptrdiff_t used = L::kKeyAt + 1 + std::max<std::int64_t>(key_size, 0);
    const std::uint64_t value = load_word(at + used);
    if ((value & 0x8080) == 0x8080) break;
    const bool is_short = (value & 0x80) == 0;
    const std::int64_t value_size = unzigzag(is_short ? varint_in<0, 1>(value) : varint_in<0, 2>(value));
    used += (is_short ? 1 : 2) + std::max<std::int64_t>(value_size, 0);
    if (used >= size || size > end - at) break;
    if (used + 1 != size || at[used] != std::byte{0}) {
      Walk headers{at + used, at + size};
      skip_headers(headers, walk_varint<std::int32_t>(headers));
      if (!headers.is_sound || headers.at != headers.end) break;
    }
    found.add(unzigzag(varint_in<L::kTimestampAt, kTimestampBytes>(word)), key_size >= 0);
    at += size;
  }
  position = {at, end, index};
  findings = found;
}

// Passes the records that have the layout of the next one.  Neighbours usually have the same.
void take_similar_records(Position& position, Findings& found) {
  static constexpr void (*kRuns[])(Position&, Findings&) = {take_run<1, 1, 1>, take_run<1, 1, 2>, take_run<1, 2, 1>,
                                                            take_run<1, 2, 2>, take_run<2, 1, 1>, take_run<2, 1, 2>,
                                                            take_run<2, 2, 1>, take_run<2, 2, 2>};
  if (position.end - position.at < kHeadBytesMax) return;
  const auto continues = [&](std::size_t byte) { return std::to_integer<std::size_t>(position.at[byte]) >> 7; };
  const std::size_t in_size = continues(0);
  const std::size_t in_timestamp = continues(2 + in_size);
  kRuns[4 * in_size + 2 * in_timestamp + continues(3 + in_size + in_timestamp)](position, found);
}

}  // namespace

std::optional<RecordSummaries> summarize_records(const BatchView& batch) {
  return summarize_records(batch, batch.records());
}

std::optional<RecordSummaries> summarize_records(const BatchView& batch, ByteView section) {
  RecordSummaries summaries{.count = batch.record_count(), .size_bytes = section.size()};
  const std::int64_t base_timestamp = batch.base_timestamp();
  if (summaries.count <= 0 || base_timestamp < 0 || batch.timestamp_type() != TimestampType::create_time)
    return std::nullopt;

  Position position{section.data(), section.data() + section.size()};
  Findings found;
  while (position.at != position.end) {
    const std::int32_t before = position.index;
    take_similar_records(position, found);
    if (position.index > before) continue;
    const std::size_t size = take_any_record({position.at, position.end}, position.index++, found);
    if (size == 0) return std::nullopt;
    position.at += size;
  }
  summaries.all_have_keys = found.all_have_keys;
  const bool fits = !__builtin_add_overflow(base_timestamp, found.delta_min, &summaries.min_timestamp) &&
                    !__builtin_add_overflow(base_timestamp, found.delta_max, &summaries.max_timestamp);
  return fits && position.index == summaries.count ? std::optional(summaries) : std::nullopt;
}

}  // namespace muir::wire
