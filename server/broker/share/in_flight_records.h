#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string_view>
#include <vector>

#include "server/broker/share/acknowledgement.h"
#include "server/broker/share/acquisition.h"
#include "server/broker/share/delivery_rules.h"
#include "server/broker/share/record_runs.h"
#include "server/coordinator/share_state/share_state.h"

namespace muir::server {

// Records that must be written to the dead-letter queue.
struct DeadLetters {
  OffsetRange offsets;
  std::int16_t delivery_count = 0;
  bool is_rejected = false;  // False: they have reached the limit of deliveries.

  bool operator==(const DeadLetters&) const = default;
};

// The delivery state of one share partition (KIP-932): all records below the start offset are finished, and each record
// from there to the end offset has a state and a delivery count.  It does no I/O and reads no clock.
//
// A change takes effect at once.  The owner writes it to the share coordinator between begin_write() and end_write(),
// one write at a time.  The start offset passes a record only when its final state is durable.  Acquisitions are not
// written, so a new leader delivers acquired records again with the same delivery count.
// Owner: a SharePartition.
class InFlightRecords {
 public:
  // Returns nothing if `stored` has no start offset, or if its batches are not in order or not valid.
  static std::optional<InFlightRecords> restore(const ShareState& stored, const DeliveryRules& rules);

  Offset start_offset() const { return start_offset_; }
  Offset end_offset() const { return runs_.empty() ? start_offset_ : runs_.back().offsets.end; }
  const RecordRuns& runs() const { return runs_; }

  // Returns the part of the log that a request for so many records needs.  Returns nothing if no record is available
  // and the limit of record locks is reached.
  std::optional<OffsetRange> next_read(std::int64_t records_max, const DeliveryRules& rules) const;

  // Locks records for a member.  `batches` are all batches of the log from `read_from` up to some offset.  Records that
  // are missing before the first of them are archived: compaction has removed them.
  std::vector<AcquiredRange> acquire(AcquireRequest request, Offset read_from, std::span<const LogBatch> batches,
                                     const DeliveryRules& rules, Instant now);

  // Applies all of the acknowledgements, which are well-formed, or none.  Ignores offsets below the start offset. Fails
  // with INVALID_RECORD_STATE if the member does not hold a record, and with INVALID_REQUEST beyond the end offset.
  AcknowledgeResult acknowledge(std::string_view member_id, std::span<const Acknowledgement> acknowledgements,
                                const DeliveryRules& rules, Instant now);

  // Releases all records of a member.
  void release(std::string_view member_id, const DeliveryRules& rules);

  // Releases the records whose lock has expired.
  void expire_locks(const DeliveryRules& rules, Instant now);
  std::optional<Instant> next_lock_deadline() const;

  // Moves the start offset to the start of the log.  Returns false and does nothing while records below it wait for the
  // dead-letter queue.
  bool skip_to(Offset log_start_offset);

  // Returns the first records whose state `archiving` is durable, at most `records_max`.
  std::vector<DeadLetters> dead_letters(std::int64_t records_max) const;
  // Finishes records that dead_letters() has returned.
  void archive(OffsetRange offsets);

  bool has_changes() const;
  // Returns the changes for the share coordinator, without epochs.
  ShareState begin_write();
  // After a failure the next write repeats the changes.
  void end_write(bool has_succeeded);

 private:
  explicit InFlightRecords(Offset start_offset) : start_offset_(start_offset) {}

  std::int64_t free_locks(const DeliveryRules& rules) const;
  void archive_missing(OffsetRange range);
  AcknowledgeResult check(std::string_view member_id, const Acknowledgement& acknowledgement,
                          const DeliveryRules& rules) const;
  void apply(const Acknowledgement& acknowledgement, const DeliveryRules& rules, Instant now);
  void advance_start_offset();

  Offset start_offset_;
  RecordRuns runs_;  // At or after the start offset.  A hole has records whose deliveries were never written.
};

}  // namespace muir::server
