#pragma once

// For tests: the simplest correct log.  It is a list of batches, and every question is answered by a walk over all of
// them.

#include <map>
#include <optional>
#include <set>
#include <vector>

#include "storage/log/batches/aborted_txn.h"
#include "storage/log/batches_testing.h"
#include "storage/log/compaction/cleanable_log.h"

namespace muir::storage::testing {

struct ModelBatch {
  Offset base_offset, last_offset;
  OwnedBytes bytes;
  std::int64_t first_timestamp = 0;
  int records = 0;
  std::int64_t producer_id = -1;
  std::int32_t last_sequence = -1;
  bool is_transactional = false;
  std::optional<bool> aborts;  // Set for a transaction marker: whether it aborts.
  bool is_in_file = true;      // False if a crash removed it, which may happen below the log start offset.

  std::int64_t last_timestamp() const { return first_timestamp + records - 1; }
  Epoch leader_epoch() const { return wire::BatchView::parse(bytes)->leader_epoch(); }
};

// A transaction with records in the log.
struct ModelTxn {
  std::int64_t producer_id = -1;
  Offset first_offset;
  Offset marker = kNoOffset;  // The offset of its marker; kNoOffset while it is open.
  bool is_aborted = false;
};

// Batches below the log start offset stay: a transaction may have begun there.
class LogModel {
 public:
  const std::vector<ModelBatch>& batches() const { return batches_; }

  void add(ModelBatch batch) { batches_.push_back(std::move(batch)); }
  void clear() { batches_.clear(); }
  void truncate_to(Offset offset) {
    std::erase_if(batches_, [&](const ModelBatch& batch) { return batch.last_offset >= offset; });
  }
  template <class Predicate>
  void erase_if(Predicate predicate) {
    std::erase_if(batches_, predicate);
  }

  // The batches that a reader from `offset` may see.
  std::vector<const ModelBatch*> from(Offset offset) const {
    std::vector<const ModelBatch*> found;
    for (const ModelBatch& batch : batches_)
      if (batch.last_offset >= offset) found.push_back(&batch);
    return found;
  }

  // Tells the model which batches the files still have, by their base offsets.
  void set_in_file(const std::set<Offset>& present) {
    for (ModelBatch& batch : batches_) batch.is_in_file = present.contains(batch.base_offset);
  }

  // All transactions, in the order of their first offsets.
  std::vector<ModelTxn> transactions() const {
    std::vector<ModelTxn> all;
    std::map<std::int64_t, std::size_t> open;
    for (const ModelBatch& batch : batches_) {
      const auto of_producer = open.find(batch.producer_id);
      if (batch.aborts && of_producer != open.end()) {
        all[of_producer->second].marker = batch.base_offset;
        all[of_producer->second].is_aborted = *batch.aborts;
        open.erase(of_producer);
      } else if (!batch.aborts && batch.is_transactional && of_producer == open.end()) {
        open[batch.producer_id] = all.size();
        all.push_back({batch.producer_id, batch.base_offset});
      }
    }
    return all;
  }

  // Where a read_committed reader must stop: before every transaction that is open, and every one whose marker is not
  // replicated.  Markers below `replicated_below` are taken for replicated.
  Offset last_stable_offset(Offset log_start_offset, Offset high_watermark, Offset replicated_below = Offset{0}) const {
    for (const ModelTxn& txn : transactions()) {
      const bool is_undecided = txn.marker == kNoOffset || txn.marker >= std::max(high_watermark, replicated_below);
      if (is_undecided) return std::clamp(txn.first_offset, log_start_offset, high_watermark);
    }
    return high_watermark;
  }

  // The first record at or after the log start offset with at least `timestamp`, of the first segment that has such a
  // time at any offset.  As in Kafka, an empty segment has the time of its file: a crash may leave one amid others.
  std::optional<TimestampedOffset> offset_for_timestamp(std::int64_t timestamp, const CleanableLog& log) const {
    for (const CleanableSegment& segment : log.segments) {
      const std::vector<const ModelBatch*> batches = batches_in(segment);
      std::int64_t largest = batches.empty() ? segment.modified_ms : kNoTimestamp;
      for (const ModelBatch* batch : batches) largest = std::max(largest, batch->last_timestamp());
      if (largest < timestamp) continue;
      for (const ModelBatch* batch : batches)
        for (int i = 0; i < batch->records; ++i)
          if (batch->first_timestamp + i >= timestamp && batch->base_offset + i >= log.log_start_offset)
            return TimestampedOffset{batch->first_timestamp + i, batch->base_offset + i, batch->leader_epoch()};
      return std::nullopt;
    }
    return std::nullopt;
  }

  // The first record that has the largest timestamp.
  std::optional<TimestampedOffset> offset_of_max_timestamp() const {
    std::optional<TimestampedOffset> latest;
    for (const ModelBatch& batch : batches_)
      if (!latest || batch.last_timestamp() > latest->timestamp)
        latest = TimestampedOffset{batch.last_timestamp(), batch.last_offset, batch.leader_epoch()};
    return latest;
  }

 private:
  std::vector<const ModelBatch*> batches_in(const CleanableSegment& segment) const {
    std::vector<const ModelBatch*> found;
    std::size_t size_bytes = 0;
    for (const ModelBatch& batch : batches_) {
      if (batch.base_offset < segment.base_offset || !batch.is_in_file) continue;
      size_bytes += batch.bytes.size();
      if (size_bytes > segment.size_bytes) break;
      found.push_back(&batch);
    }
    return found;
  }

  std::vector<ModelBatch> batches_;
};

}  // namespace muir::storage::testing
