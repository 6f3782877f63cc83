#pragma once

#include <memory>
#include <vector>

#include "server/replica/repair/batch_origin.h"
#include "server/replica/repair/other_replicas.h"

namespace muir::server {

// One attempt to shorten the first gap of a log (storage::LogGaps).  Offsets count as empty only if all other replicas
// have said so, or the logs of all in-sync replicas start after them.
// Owner: one task on the shard of the partition.
class GapRepair {
 public:
  static constexpr std::size_t kSegmentBytes = 16 << 20;  // The batches for one new segment are held in memory.

  // The log has a gap.  Both arguments outlive this object.
  GapRepair(Partition& partition, OtherReplicas& others)
      : partition_(partition), others_(others), log_(partition.shared_log()), gap_(log_->gaps().all().front()) {}

  // Returns whether the gap has become shorter.  Fails as the log.
  Task<Result<bool>> run();

  // After run(): the replicas that may have the records, and have not sent them.
  const std::vector<NodeId>& awaited() const { return awaited_; }

 private:
  // All batches that one replica has for a range of offsets.
  struct Piece {
    OwnedBytes batches;
    Offset begin;
    Offset end;
    bool is_cut_short = false;                      // The replica may have more.
    BatchOrigin origin_min = BatchOrigin::certain;  // It ends before a batch that is less sure.
    Epoch last_epoch = kNoEpoch;
  };

  Task<Piece> best_piece_of(NodeId replica, Offset from, Offset end);
  Task<Piece> fetch_piece(NodeId replica, Offset from, BatchOrigin origin_min);
  Task<bool> agrees_after_gap(NodeId replica);
  bool add_batches(const OtherReplicas::Fetched& fetched, Piece& piece) const;
  Task<Result<bool>> restore_first_producers(RemoteLogs& remote);
  Task<Result<bool>> store(Piece piece);
  Task<Result<bool>> raise_log_start(Offset offset);

  Partition& partition_;
  OtherReplicas& others_;
  const std::shared_ptr<storage::Log> log_;
  const storage::LogGap gap_;
  std::vector<NodeId> awaited_;
};

}  // namespace muir::server
