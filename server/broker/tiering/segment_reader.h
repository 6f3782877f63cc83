#pragma once

#include <optional>
#include <vector>

#include "server/broker/tiering/tiered_replica.h"

namespace muir::server {

// The part of a tiered log that one fetch wants.
struct RemoteQuery {
  Offset from;
  Offset upper_bound;
  std::uint64_t bytes_max = 0;
  bool at_least_one_batch = false;
  bool reads_committed = false;
};

// Records from the store, and the aborted transactions among them as far as the store knows them.
struct StoredRecords {
  storage::FileSlice records;
  std::vector<storage::AbortedTxn> aborted;
  Offset aborted_bound;                 // Transactions that begin at or after it do not matter.
  std::optional<Offset> later_markers;  // If set, the local log may have more markers from here on.
  std::optional<Offset> continues_at;   // As in RemoteRead.
};

// Finds the remote segments of a log and reads them.  A call takes as long as the store needs, and fails as those of
// RemoteLogs do.
// Owner: the RemoteFetches, on the first shard.
class SegmentReader {
 public:
  SegmentReader(TieringContext& context, RemoteMetadata& metadata);

  Task<Result<StoredRecords>> read(ReplicaView view, RemoteQuery query, TransferOwner owner);
  Task<Result<std::optional<storage::TimestampedOffset>>> find(ReplicaView view, std::int64_t timestamp,
                                                               TransferOwner owner);

 private:
  struct Located {
    storage::SegmentAddress address;
    storage::RemoteRange range;
  };

  Result<Located> locate(ReplicaView& view, Offset offset) const;
  Task<Result<void>> collect_aborted(const ReplicaView& view, Located first, TransferOwner owner, StoredRecords& found);
  Error failed(const storage::RemotePartition& partition, const storage::StoreError& error);

  TieringContext& context_;
  RemoteMetadata& metadata_;
  Pool pool_;
};

}  // namespace muir::server
