#pragma once

#include <cstdint>
#include <span>
#include <string_view>
#include <vector>

#include "server/broker/share/delivery_rules.h"
#include "server/broker/share/record_runs.h"

namespace muir::server {

// The request of a member for records of one share partition.
struct AcquireRequest {
  std::string_view member_id;
  std::int64_t records_max = 0;
  std::int64_t batch_size = 0;   // The preferred size of the ranges in the response.
  bool is_record_limit = false;  // False: records_max is exceeded to complete a batch (KIP-1206).
};

// A batch of the log.
struct LogBatch {
  OffsetRange offsets;
  bool is_aborted = false;  // It belongs to an aborted transaction, and the group reads only committed records.
};

struct AcquiredRange {
  OffsetRange offsets;
  std::int16_t delivery_count = 0;

  bool operator==(const AcquiredRange&) const = default;
};

// Chooses and locks the records for one request.  It is a step of InFlightRecords::acquire(), and all arguments outlive
// it.
class Acquisition {
 public:
  // `batches` is not empty.
  Acquisition(RecordRuns& runs, const AcquireRequest& request, std::span<const LogBatch> batches,
              const DeliveryRules& rules, Instant now)
      : runs_(runs),
        request_(request),
        batches_(batches),
        rules_(rules),
        lock_deadline_(now + rules.lock_duration),
        records_left_(request.records_max) {}

  // Acquires available records of `range`, and those that have no state yet, from the lowest offset on.  Archives those
  // of aborted transactions.  Returns the others.
  std::vector<AcquiredRange> acquire(OffsetRange range) &&;

 private:
  Offset acquire_new(OffsetRange range);
  void add_batch(OffsetRange batch, Offset acquired_end);
  Offset complete_batch(Offset end) const;
  void redeliver(OffsetRange range);
  bool is_throttled(const RecordRun& run) const;
  std::int32_t throttle_threshold() const;
  void lock(OffsetRange range, bool continues_batch);
  std::vector<AcquiredRange> without_aborted();

  RecordRuns& runs_;
  const AcquireRequest& request_;
  const std::span<const LogBatch> batches_;
  const DeliveryRules& rules_;
  const Instant lock_deadline_;
  std::int64_t records_left_;
  std::vector<AcquiredRange> acquired_;
};

}  // namespace muir::server
