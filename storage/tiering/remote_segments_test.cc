#include "storage/tiering/remote_segments.h"

#include "storage/tiering/segments_testing.h"

namespace muir::storage::testing {
namespace {

TEST(RemoteSegments, AllowOnlyKafkasTransitions) {
  const std::set<std::pair<int, int>> legal{{0, 0}, {0, 1}, {0, 2}, {1, 1}, {1, 2}, {2, 2}, {2, 3}};
  for (int from = 0; from < 3; ++from) {
    for (int to = 0; to < 4; ++to) {
      RemoteSegments segments;
      RemoteSegment segment = segment_of(0, 10);
      add_segment(segments, segment, static_cast<RemoteState>(from));
      segment.state = static_cast<RemoteState>(to);
      const bool is_legal = legal.contains({from, to});
      EXPECT_EQ(segments.apply(segment), is_legal) << from << " to " << to;
      EXPECT_EQ(segments.containing(Offset{9}).size(), (is_legal ? to : from) == 1 ? 1U : 0U);
      EXPECT_EQ(segments.empty(), is_legal && to == 3);
    }
  }
}

TEST(RemoteSegments, DropTheUpdateOfAnUnknownSegment) {
  RemoteSegments segments;
  EXPECT_FALSE(segments.apply({.id = Uuid::random(), .state = RemoteState::copy_finished}));
  EXPECT_TRUE(segments.empty());
}

}  // namespace
}  // namespace muir::storage::testing
