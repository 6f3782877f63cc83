#pragma once

#include <algorithm>
#include <atomic>
#include <chrono>
#include <cstdint>

#include "wire/base/clock.h"

namespace muir::server {

// One broker's share of the rate limit of a link.  Bytes are counted when they have arrived, and delay the next fetch.
// Used from every shard.
class CopyRate {
 public:
  explicit CopyRate(std::int64_t bytes_per_second) : bytes_per_second_(std::max<std::int64_t>(bytes_per_second, 1)) {}

  std::int64_t bytes_per_second() const { return bytes_per_second_; }
  Instant next_fetch() const { return next_fetch_.load(); }

  void record(std::size_t bytes, Instant now) {
    const std::chrono::duration<double> seconds{static_cast<double>(bytes) / static_cast<double>(bytes_per_second_)};
    const auto cost = std::chrono::duration_cast<Instant::duration>(seconds);
    Instant before = next_fetch_.load();
    while (!next_fetch_.compare_exchange_weak(before, std::max(before, now - kBurst) + cost)) {
    }
  }

 private:
  static constexpr std::chrono::milliseconds kBurst{250};  // Covers the time that a fetch takes.

  const std::int64_t bytes_per_second_;
  std::atomic<Instant> next_fetch_{};
};

// Limits the sizes of the fetches that the links of one shard have in progress.  Each fetch gets kFetchBytesMin in any
// case, so that a source that hangs cannot stop the others.
class CopyMemory {
 public:
  static constexpr std::int32_t kFetchBytesMin = 1 << 20;
  static constexpr std::int32_t kFetchBytesMax = 32 << 20;
  static constexpr std::int32_t kSharedBytes = 128 << 20;

  // Returns the size that a fetch may have.  The caller passes it to release() afterwards.
  std::int32_t reserve(std::int32_t wanted) {
    const std::int32_t granted = std::min(wanted, kFetchBytesMin + free_ / 2);
    free_ -= std::max(granted - kFetchBytesMin, 0);
    return granted;
  }
  void release(std::int32_t granted) { free_ += std::max(granted - kFetchBytesMin, 0); }

 private:
  std::int32_t free_ = kSharedBytes;
};

}  // namespace muir::server
