#pragma once

#include <cstdint>
#include <map>
#include <string>

#include "wire/base/clock.h"
#include "wire/base/ids.h"

namespace muir::server {

// The offsets [first, end).
struct OffsetRange {
  Offset first;
  Offset end;

  std::int64_t size() const { return end - first; }
  bool operator==(const OffsetRange&) const = default;
};

// The state of a record in a share partition (KIP-932), with the numbers that the share coordinator stores.
enum class DeliveryState : std::int8_t {
  available = 0,
  acquired = 1,  // Locked by a member.  Never stored.
  acknowledged = 2,
  archiving = 3,  // It waits to be written to the dead-letter queue (KIP-1191).
  archived = 4,
};

// Whether the share coordinator knows the last change of a record.
enum class Durability : std::int8_t { durable, changed, being_written };

// Consecutive records of a share partition that have the same state.
struct RecordRun {
  OffsetRange offsets;
  OffsetRange batch;  // The records that were first acquired together with these.  They are redelivered together.
  DeliveryState state = DeliveryState::available;
  std::int16_t delivery_count = 0;
  Durability durability = Durability::durable;
  bool is_rejected = false;  // If archiving: a member has rejected them; otherwise they have reached the limit.
  std::string member_id;     // If acquired.
  Instant lock_deadline{};   // If acquired.

  bool is_finished() const { return state == DeliveryState::acknowledged || state == DeliveryState::archived; }
};

// Disjoint runs in the order of their offsets.  There may be holes between them.  The memory depends on the number of
// runs, not on the number of offsets, which a compacted topic makes arbitrarily large.
class RecordRuns {
 public:
  using Map = std::map<Offset, RecordRun>;  // By the first offset.

  template <class Iterator>
  struct Span {
    Iterator from;
    Iterator to;

    Iterator begin() const { return from; }
    Iterator end() const { return to; }
  };

  bool empty() const { return runs_.empty(); }
  std::size_t size() const { return runs_.size(); }
  const RecordRun& front() const { return runs_.begin()->second; }
  const RecordRun& back() const { return runs_.rbegin()->second; }
  Map::iterator begin() { return runs_.begin(); }
  Map::iterator end() { return runs_.end(); }
  Map::const_iterator begin() const { return runs_.begin(); }
  Map::const_iterator end() const { return runs_.end(); }

  // Returns the run that contains `offset`, or else the next one, or else null.
  const RecordRun* at_or_after(Offset offset) const;
  // Returns the run that contains `offset`, or else the previous one, or else null.
  const RecordRun* at_or_before(Offset offset) const;

  // Returns the runs that have offsets in `range`.
  Span<Map::const_iterator> overlapping(OffsetRange range) const;
  // Splits the runs at both ends of `range`, and returns those inside.
  Span<Map::iterator> cut(OffsetRange range);

  // Adds a run that is not empty and overlaps no other.
  void add(RecordRun run);
  void remove_below(Offset offset);

 private:
  Map::const_iterator first_ending_after(Offset offset) const;
  Map::iterator split_at(Offset offset);

  Map runs_;
};

}  // namespace muir::server
