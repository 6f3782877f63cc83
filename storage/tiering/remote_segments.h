#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <ranges>
#include <set>
#include <unordered_map>
#include <utility>
#include <vector>

#include "storage/tiering/remote_segment.h"

namespace muir::storage {

// The remote segments of one partition, as the records of __remote_log_metadata describe them.  They may overlap, and
// may belong to different histories of the log.  Pure.  Pointers and ranges are valid until the next apply().
class RemoteSegments {
 public:
  RemoteSegments() = default;
  RemoteSegments(RemoteSegments&&) = default;
  RemoteSegments& operator=(RemoteSegments&&) = default;

  // Applies one record.  Returns false if it is dropped: it is an update of an unknown segment, or no legal transition.
  bool apply(const RemoteSegment& record);

  bool empty() const { return by_end_.empty(); }
  std::size_t size() const { return by_end_.size(); }
  const RemoteSegment* find(const Uuid& id) const;

  // Returns the highest end of a finished segment whose deletion is recorded.
  Offset deleted_end() const { return deleted_end_; }
  // Passes records that lead to this state to `take`.  It begins with the segments that reach `from`, and ends after
  // about `count_max` of them.  Returns the `from` of the rest.
  std::optional<Offset> for_each_record(const std::function<void(const RemoteSegment&)>& take, Offset from = kNoOffset,
                                        std::size_t count_max = SIZE_MAX) const;

  // Returns whether the upload of a segment never finished.  Its objects may still appear in the store.
  bool is_unfinished(const Uuid& id) const { return unfinished_.contains(id); }
  // Returns the number of such segments that are being deleted.
  std::size_t failed_upload_count() const;

  // Returns the segments in any state that have `offset` or later ones, ordered by their last offset.
  auto reaching(Offset offset) const {
    return std::views::values(std::ranges::subrange(by_end_.lower_bound({offset, kZeroUuid}), by_end_.end()));
  }
  auto all() const { return std::views::values(by_end_); }

  // Returns the finished segments that have `offset`, in the same order.
  std::vector<const RemoteSegment*> containing(Offset offset) const;

  // Like reaching(), but returns only finished segments whose transaction index is not empty.
  auto with_aborts(Offset offset) const {
    return std::views::values(std::ranges::subrange(with_aborts_.lower_bound({offset, kZeroUuid}), with_aborts_.end()));
  }

  // Returns whether neither `segment` nor any that follows it in that order can begin at or below `offset`.
  bool is_far_after(const RemoteSegment& segment, Offset offset) const {
    return segment.last_offset - offset >= span_max_;
  }

 private:
  using Key = std::pair<Offset, Uuid>;  // The last offset and the id.

  bool add(const RemoteSegment& segment);

  std::map<Key, RemoteSegment> by_end_;
  std::unordered_map<Uuid, Offset> last_offsets_;
  std::map<Key, const RemoteSegment*> with_aborts_;
  std::set<Uuid> unfinished_;
  Offset deleted_end_{0};
  std::int64_t span_max_ = 0;  // No segment has more offsets.
};

}  // namespace muir::storage
