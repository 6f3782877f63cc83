#pragma once

#include <utility>
#include <vector>

#include <gtest/gtest.h>

#include "storage/tiering/log_history.h"

namespace muir::storage::testing {

using EpochStarts = std::vector<std::pair<int, int>>;

inline std::vector<EpochEntry> epochs_of(const EpochStarts& starts) {
  std::vector<EpochEntry> epochs;
  for (const auto& [epoch, offset] : starts) epochs.push_back({Epoch{epoch}, Offset{offset}});
  return epochs;
}

inline LogHistory history_of(int log_start, int local_start, int log_end, const EpochStarts& starts) {
  return {Offset{log_start}, Offset{local_start}, Offset{log_end}, epochs_of(starts)};
}

// Each record has 10 bytes, and its offset as its timestamp.
inline RemoteSegment segment_of(int start, int end, const EpochStarts& starts = {}) {
  return {.id = Uuid::random(),
          .start_offset = Offset{start},
          .last_offset = Offset{end - 1},
          .broker = NodeId{1},
          .size_bytes = 10 * (end - start),
          .max_timestamp_ms = end - 1,
          .epochs = epochs_of(starts.empty() ? EpochStarts{{0, start}} : starts)};
}

inline Uuid add_segment(RemoteSegments& segments, RemoteSegment segment,
                        RemoteState state = RemoteState::copy_finished) {
  EXPECT_TRUE(segments.apply(segment));
  segment.state = state;
  EXPECT_TRUE(segments.apply(segment));
  return segment.id;
}

}  // namespace muir::storage::testing
