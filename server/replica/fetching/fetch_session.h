#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <span>
#include <unordered_map>
#include <vector>

#include "server/replica/fetching/fetch_partition.h"
#include "server/replica/fetching/fetch_view.h"
#include "server/replica/fetching/fetch_watches.h"
#include "server/tenancy/tenant/state_budget.h"
#include "wire/base/clock.h"

namespace muir::server {

using FetchSessionId = std::int32_t;

inline constexpr FetchSessionId kNoFetchSession = 0;
inline constexpr std::int32_t kInitialFetchEpoch = 0;  // Opens a session, after closing the one that is named.
inline constexpr std::int32_t kFinalFetchEpoch = -1;   // Closes the session that is named and opens none.

// 1, 2, ... and 1 again after the largest; the final epoch stays what it is.
std::int32_t next_fetch_epoch(std::int32_t epoch);

// Resolves the id of a topic that was unknown when a session took it up; empty while it still is.
using TopicNameOf = std::function<StoredTopic(const Uuid& topic_id)>;

// The parts of a partition's answer that decide whether an incremental answer may leave it out.
struct FetchAnswerMark {
  bool must_tell = false;  // Records, an error, a diverging epoch or a preferred replica: always told.
  bool has_records = false;
  bool has_error = false;
  Offset high_watermark = kNoOffset;
  Offset log_start_offset = kNoOffset;
  bool is_idle = false;  // As in PartitionRead, and a watch reports the next move.
};

// Returns an estimate of the memory that a session needs for a partition.
std::size_t session_bytes_of(const FetchTarget& target);

// A list of partitions that a broker remembers, so that each request and answer carries only changes (KIP-227).
// A partition is idle from a read that found nothing until it moves or a request changes it.  Requests skip idle
// partitions; the others are active.
// Owner: a FetchSessionCache; used on its shard only.
class FetchSession {
 public:
  struct CachedPartition {
    FetchPartition wanted;
    Offset high_watermark = kNoOffset;    // As last told; -1 after an error, so that its end is told.
    Offset log_start_offset = kNoOffset;  // As last told.
    bool is_idle = false;
  };

  FetchSession(FetchSessionId id, bool privileged, bool uses_topic_ids, Instant created)
      : id_(id), privileged_(privileged), uses_topic_ids_(uses_topic_ids), created_(created) {}

  // Adds or changes the `wanted` partitions, then removes the `forgotten` ones and returns their slots.
  std::vector<FetchSlotId> update(std::span<const FetchPartition> wanted, std::span<const FetchTarget> forgotten);
  // Adds a partition of the opening request with what it was told.
  void open(const FetchPartition& wanted, const FetchAnswerMark& told);

  // Makes a partition active.  Returns it, or null if the session has forgotten it.
  const FetchPartition* wake(FetchSlotId slot);
  void wake_all();
  // Returns the active partitions in the order in which they are read.  Resolves the names that they lack.
  std::vector<FetchPartition> active(const TopicNameOf& topic_name_of);

  // Whether the answer must carry the partition.
  bool would_tell(const FetchTarget& target, const FetchAnswerMark& answer) const;
  // Whether the answer must carry the partition; remembers what it says.  A partition that brought records goes to the
  // end of the line, so that within max.bytes everybody's turn comes.
  bool tell(const FetchTarget& target, const FetchAnswerMark& answer);

  FetchSessionId id() const { return id_; }
  bool privileged() const { return privileged_; }  // A follower's: consumers cannot evict it.
  bool uses_topic_ids() const { return uses_topic_ids_; }
  Instant created() const { return created_; }
  std::size_t size() const { return slots_.size(); }
  std::size_t partition_bytes() const { return partition_bytes_; }  // The sum of session_bytes_of().
  std::int32_t epoch() const { return epoch_; }                     // That of the next request.
  void advance_epoch() { epoch_ = next_fetch_epoch(epoch_); }
  StateCharge& charge() { return charge_; }

  // A request takes the watches and puts them back at its end.  Returns null if another request has them, or if they
  // were left for another view.  No partition may then stay idle.
  std::unique_ptr<FetchWatches> take_watches(const FetchView& view);
  void keep_watches(std::unique_ptr<FetchWatches> watches, FetchView view);

 private:
  CachedPartition& add(const FetchPartition& wanted, FetchSlotId slot);
  void wake(CachedPartition& cached);

  FetchSessionId id_;
  bool privileged_;
  bool uses_topic_ids_;
  Instant created_;
  std::int32_t epoch_ = 1;
  StateCharge charge_;
  std::unordered_map<FetchSlotId, CachedPartition> partitions_;
  std::unordered_map<FetchTarget, FetchSlotId> slots_;
  std::vector<FetchSlotId> active_;  // Until the next active(), also duplicates and slots that are idle or forgotten.
  FetchSlotId next_slot_ = 0;
  std::uint64_t next_turn_ = 0;
  std::size_t partition_bytes_ = 0;
  std::unique_ptr<FetchWatches> watches_;
  FetchView view_;  // The view of the request that left `watches_`.
};

}  // namespace muir::server
