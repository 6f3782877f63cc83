#pragma once

#include <cstdint>
#include <optional>

#include "server/replica/partitions/partition_core.h"
#include "server/replica/partitions/partition_failures.h"
#include "server/replica/partitions/partition_read.h"

namespace muir::server {

// Serves Fetch, ListOffsets and OffsetForLeaderEpoch for one partition.
// Owner: the Partition.
class PartitionReader {
 public:
  PartitionReader(PartitionCore& core, PartitionFailures& failures) : core_(core), failures_(failures) {}
  PartitionReader(const PartitionReader&) = delete;

  // Returns the records that `reader` may see, and records the progress of a follower.  Fails with fenced_leader_epoch,
  // unknown_leader_epoch, not_leader_or_follower, offset_out_of_range, or an error of the disk.
  Task<Result<PartitionRead>> read(PartitionFetch fetch, FetchReader reader);

  // Returns false if the fetch can get no records, because the reader has all or the response is full.  Then
  // respond_without_records() does what read() would, except that it does not count `readable_bytes`.
  bool has_to_read(const PartitionFetch& fetch, const FetchReader& reader) const;
  Result<PartitionRead> respond_without_records(const PartitionFetch& fetch, const FetchReader& reader);
  // Gives a response the present offsets and number of moves.
  void update_offsets(PartitionRead& response) const;

  // As PartitionState::follower_stayed_caught_up().
  void follower_stayed_caught_up(NodeId follower, Offset offset, Instant time) {
    core_.state.follower_stayed_caught_up(follower, offset, time);
  }

  // `timestamp`: a time, or one of the special values -1 to -6.  `isolation`: of a client; nothing for a replica or a
  // debugging consumer, who see all of the log.  Nothing when there is no such offset, which is no error.
  // Fails as read() does, and with offset_not_available.
  Task<Result<std::optional<storage::TimestampedOffset>>> offset_for(std::int64_t timestamp,
                                                                     std::optional<FetchIsolation> isolation,
                                                                     std::optional<Epoch> current_leader_epoch,
                                                                     bool leader_only, LookupTime time = {});

  // Returns where `epoch` ends in this log; -1 and -1 if that is not known.
  Result<storage::EpochEnd> epoch_end_offset(std::optional<Epoch> current_leader_epoch, Epoch epoch,
                                             bool leader_only) const;

 private:
  Result<PartitionRead> begin_response(const PartitionFetch& fetch, const FetchReader& reader);
  Result<void> end_response(const PartitionFetch& fetch, const FetchReader& reader, Offset end_offset,
                            PartitionRead& response);
  Task<Result<PartitionRead>> read_remote(PartitionFetch fetch, FetchReader reader, PartitionRead response);
  Task<Result<std::optional<storage::TimestampedOffset>>> search_by_time(std::int64_t timestamp, LookupTime time);
  Result<void> check_follower(const PartitionFetch& fetch, const FetchReader& reader) const;
  bool is_idle(const PartitionFetch& fetch, const FetchReader& reader) const;
  void throttle(const FetchReader& reader, PartitionRead& answer);
  Result<void> record_follower(const PartitionFetch& fetch, const FetchReader& reader, Offset leader_end_offset);
  Result<std::optional<storage::EpochEnd>> find_divergence(const PartitionFetch& fetch) const;
  Offset upper_bound(FetchIsolation isolation) const;

  PartitionCore& core_;
  PartitionFailures& failures_;
};

}  // namespace muir::server
