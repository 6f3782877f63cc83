#pragma once

#include <optional>
#include <span>
#include <vector>

#include <boost/container/small_vector.hpp>

#include "storage/log/batches/append_info.h"
#include "storage/log/batches/batch_header.h"
#include "storage/log/producers/producer_state.h"
#include "storage/log/producers/transaction_guards.h"

namespace muir::storage {

// The valid batches of one append.  `headers` and `markers` describe the batches in `bytes`, in their order.
struct AppendBatches {
  AppendOrigin origin = AppendOrigin::client;
  TransactionChecks checks;
  Result<AppendInfo>* result = nullptr;  // The caller's.

  boost::container::small_vector<BatchHeader, 1> headers;  // A producer's append is one batch.
  boost::container::small_vector<std::optional<EndTxnMarker>, 1> markers;
  ByteView bytes;
  std::int64_t max_timestamp = kNoTimestamp;
  std::int64_t log_append_time = kNoTimestamp;
  OwnedBytes rewritten;  // Holds `bytes` if the validator has made new ones.
  bool offsets_increase = true;
  std::optional<ProducerChanges> changes;  // Applied to the state of the producers after the write.

  void add(const wire::BatchView& batch);
  void add(const BatchHeader& header, std::optional<EndTxnMarker> marker);
};

// Appends that have passed every check, and that one system call writes to the active segment.  The state of the log
// does not contain them yet.
// Owner: one call of a LogAppender, while it holds the log's turn.
class GatheredAppends {
 public:
  static constexpr std::size_t kAppendsMax = 128;
  static constexpr std::size_t kBytesMax = 512 << 10;  // A single append may be larger.

  explicit GatheredAppends(std::size_t expected) { appends_.reserve(std::min(expected, kAppendsMax)); }

  bool is_empty() const { return appends_.empty(); }
  std::span<const AppendBatches> appends() const { return appends_; }
  std::size_t size_bytes() const { return size_bytes_; }

  // Returns the offset after the last record, or `log_end_offset` if nothing is gathered.
  Offset end_offset(Offset log_end_offset) const;

  // Returns whether `next`, which is one batch, fits the limits and can be checked before these appends are written.
  // It can if its producer has no batch here, or if it is the next batch of an idempotent producer.
  bool has_room_for(const AppendBatches& next) const;

  // Returns the last gathered batch of this producer, or null.
  const BatchHeader* last_batch_of(ProducerId producer_id) const;

  void add(AppendBatches batches);
  void clear();

 private:
  std::vector<AppendBatches> appends_;
  std::size_t size_bytes_ = 0;
};

}  // namespace muir::storage
