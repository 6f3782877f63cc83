#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "storage/disk/disk.h"
#include "storage/log/files/errc.h"
#include "storage/log/log_appender.h"
#include "storage/log/log_compactor.h"
#include "storage/log/log_flusher.h"
#include "storage/log/log_gaps.h"
#include "storage/log/log_reader.h"
#include "storage/log/log_retention.h"
#include "storage/log/log_tiering.h"
#include "storage/log/log_truncator.h"
#include "storage/log/producers/producer_state.h"
#include "storage/log/recovery/log_open_params.h"
#include "storage/log/segment_repair.h"
#include "storage/log/state/log_state.h"
#include "wire/base/clock.h"
#include "wire/base/uuid.h"

namespace muir::storage {

// One replica of one partition: its batches in segments, their indexes, leader epochs and idempotent producers, as
// files that Apache Kafka reads and writes too (storage/log/log-directory.md).  This class opens and closes
// the log and reports its offsets.  Its parts do the other work; they live as long as the log.
//
// Owner: one shard.  It is opened (and recovered) off it, on a pool thread, then handed over.  Every call that changes
// the log waits its turn, so that appends keep their order however long the disk takes; reads see what has been
// appended completely, and wait only for a truncation.  After a failed write that could not be undone, or a failed
// sync, every further change fails with Errc::log_offline.  Destroyed only when no call is under way.
class Log {
 public:
  // Loads the segments.  After an unclean stop walks the batches' CRCs from the recovery point on, cuts the log at the
  // first that is torn or wrong, and rebuilds indexes, leader epochs and producer state (Kafka's LogLoader).
  // Blocking: `disk` must answer inline.  Fails with inconsistent_topic_id, corrupt_segment, no_key_source, or with
  // what the disk said; then nothing was removed.
  static Result<std::unique_ptr<Log>> open(Disk& disk, LogOpenParams params, const Clock& clock);
  ~Log();

  LogFlusher& flusher() { return flusher_; }
  const LogFlusher& flusher() const { return flusher_; }
  LogAppender& appender() { return appender_; }
  LogReader& reader() { return reader_; }
  const LogReader& reader() const { return reader_; }
  LogTruncator& truncator() { return truncator_; }
  LogRetention& retention() { return retention_; }
  LogGaps& gaps() { return gaps_; }
  LogCompactor& compactor() { return compactor_; }
  const LogCompactor& compactor() const { return compactor_; }
  LogTiering& tiering() { return tiering_; }
  const LogTiering& tiering() const { return tiering_; }

  // Returns a repair of the segment in `file`.  The log must outlive it.
  SegmentRepair begin_repair(const std::string& file, std::vector<SegmentRepair::Source> sources,
                             std::size_t patch_bytes_max = SegmentRepair::kPatchBytesMax);

  const std::string& directory() const { return state_.directory; }
  std::optional<Uuid> topic_id() const { return state_.topic_id; }
  const LogConfig& config() const { return state_.config; }
  void set_config(const LogConfig& config);  // If tiering ends, the log starts at its first segment.
  bool is_offline() const { return state_.offline; }
  LogEncryption* encryption() const { return state_.encryption.get(); }  // Null unless the log has a key slot.
  const LogRecovery& recovery() const { return recovery_; }

  Offset log_start_offset() const { return state_.log_start_offset; }
  Offset log_end_offset() const { return state_.log_end_offset; }  // Exclusive: the next offset to be assigned.
  // Everything below it is on stable storage.
  Offset recovery_point() const { return state_.flushed.recovery_point(); }
  Offset high_watermark() const { return state_.high_watermark; }
  // Returns the first offset of an open transaction, or the high watermark.
  Offset last_stable_offset() const { return state_.last_stable_offset(); }
  std::uint64_t size_bytes() const { return state_.segments.size_bytes(); }
  // Returns the size with indexes and snapshots.  Files that no longer grow count in whole blocks.  Deleted files and
  // the few that every log has do not count, so a new log has 0.
  std::uint64_t disk_bytes() const;
  std::size_t index_memory_bytes() const { return state_.segments.active()->index_memory_bytes(); }
  std::size_t segment_count() const { return state_.segments.size(); }

  // The high watermark belongs to storage/replication, which tells it to the log: reads at read_committed, deletion and
  // the log start offset are bounded by it.  Clamped to [log_start_offset, log_end_offset].
  void set_high_watermark(Offset high_watermark);

  const LeaderEpochs& leader_epochs() const { return state_.epochs.epochs(); }
  const ProducerState& producers() const { return state_.producers; }

  // Clean stop: syncs everything and takes a producer snapshot.  Then .kafka_cleanshutdown may be written.
  Task<Result<void>> close();

  // Renames the directory to "<topic>-<partition>.<32 hex digits>-delete" and closes; yields the new path, to be
  // removed with remove_partition_directory() (log_directory.h) after file.delete.delay.ms.
  Task<Result<std::string>> mark_deleted();

  // Syncs the log, closes it, and makes it the kept log of `topic`.  After a failure, mark_deleted() has to follow.
  Task<Result<void>> keep(std::string topic, bool is_whole);

 private:
  Log(Disk& disk, const LogOpenParams& params, const Clock& clock);

  LogState state_;
  LogRecovery recovery_;
  LogFlusher flusher_{state_};
  LogAppender appender_{state_, flusher_};
  LogReader reader_{state_};
  LogTruncator truncator_{state_};
  LogRetention retention_{state_, appender_, reader_};
  LogCompactor compactor_{state_};
  LogTiering tiering_{state_};
  LogGaps gaps_{state_, appender_};
};

}  // namespace muir::storage
