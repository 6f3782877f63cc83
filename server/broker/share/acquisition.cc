#include "server/broker/share/acquisition.h"

#include <algorithm>
#include <limits>
#include <utility>

namespace muir::server {
namespace {

constexpr std::int32_t kThrottleThresholdMin = 2;
constexpr std::int32_t kHalvingsMax = 62;

}  // namespace

std::vector<AcquiredRange> Acquisition::acquire(OffsetRange range) && {
  for (Offset next = range.first; next < range.end && records_left_ > 0;) {
    const RecordRun* const run = runs_.at_or_after(next);
    if (run == nullptr || run->offsets.first > next) {
      next = acquire_new({next, run == nullptr ? range.end : std::min(range.end, run->offsets.first)});
    } else {
      const Offset batch_end = std::min(range.end, run->batch.end);
      redeliver({next, batch_end});
      next = batch_end;
    }
  }
  return without_aborted();
}

// Returns the end of the records that have a state now.
Offset Acquisition::acquire_new(OffsetRange range) {
  const Offset wanted_end = range.first + std::min(range.size(), records_left_);
  const Offset end = std::min(range.end, complete_batch(wanted_end));
  if (request_.is_record_limit) {
    add_batch({range.first, end}, wanted_end);
    return end;
  }
  Offset first = range.first;
  auto batch = std::ranges::upper_bound(batches_, first, {}, [](const LogBatch& one) { return one.offsets.first; });
  for (; batch != batches_.end() && batch->offsets.first < end; ++batch) {
    if (batch->offsets.first - first < request_.batch_size) continue;
    add_batch({first, batch->offsets.first}, batch->offsets.first);
    first = batch->offsets.first;
  }
  add_batch({first, end}, end);
  return end;
}

void Acquisition::add_batch(OffsetRange batch, Offset acquired_end) {
  runs_.add({.offsets = batch, .batch = batch});
  lock({batch.first, acquired_end}, false);
}

// Returns the end of the log's batch that contains the record before `end`, or `end` if there is none.
Offset Acquisition::complete_batch(Offset end) const {
  const auto batch = std::ranges::lower_bound(batches_, end, {}, [](const LogBatch& one) { return one.offsets.end; });
  return batch != batches_.end() && batch->offsets.first < end ? batch->offsets.end : end;
}

// Acquires the available records of `range`, which lies in one batch.  One bad record makes its whole batch fail again
// and again.  So the later deliveries of a batch contain nothing else and are halved each time, and the last delivery
// contains a single record.
void Acquisition::redeliver(OffsetRange range) {
  std::vector<AcquiredRange> available;
  bool has_throttled = false;
  for (const auto& [first, run] : runs_.overlapping(range)) {
    if (run.state != DeliveryState::available) continue;
    const OffsetRange offsets{std::max(first, range.first), std::min(run.offsets.end, range.end)};
    available.push_back({offsets, run.delivery_count});
    has_throttled = has_throttled || is_throttled(run);
  }
  if (has_throttled && !acquired_.empty()) available.clear();
  std::int64_t taken = 0;
  std::int64_t taken_max = request_.is_record_limit ? records_left_ : std::numeric_limits<std::int64_t>::max();
  bool is_halved = false;
  for (const auto& [offsets, delivery_count] : available) {
    const std::int32_t limit = rules_.delivery_count_limit;
    if (limit > kThrottleThresholdMin && delivery_count == limit - 1) taken_max = std::min<std::int64_t>(taken_max, 1);
    if (delivery_count >= throttle_threshold() && !std::exchange(is_halved, true)) {
      const std::int32_t halvings = std::min(delivery_count - throttle_threshold() + 1, kHalvingsMax);
      const std::int64_t batch_size = runs_.at_or_after(offsets.first)->batch.size();
      taken_max = std::min(taken_max, std::max<std::int64_t>(batch_size >> halvings, 1));
    }
    if (taken >= taken_max) break;
    const std::int64_t count = std::min(offsets.size(), taken_max - taken);
    lock({offsets.first, offsets.first + count}, taken > 0);
    taken += count;
  }
  if (has_throttled) records_left_ = 0;
}

bool Acquisition::is_throttled(const RecordRun& run) const { return run.delivery_count >= throttle_threshold(); }

std::int32_t Acquisition::throttle_threshold() const {
  return std::max(kThrottleThresholdMin, rules_.delivery_count_limit - rules_.delivery_count_limit / 2);
}

// `range` lies in one run.
void Acquisition::lock(OffsetRange range, bool continues_batch) {
  RecordRun& run = runs_.cut(range).begin()->second;
  run.state = DeliveryState::acquired;
  ++run.delivery_count;
  run.member_id = request_.member_id;
  run.lock_deadline = lock_deadline_;
  records_left_ -= range.size();
  if (continues_batch && acquired_.back().offsets.end == range.first &&
      acquired_.back().delivery_count == run.delivery_count) {
    acquired_.back().offsets.end = range.end;
  } else {
    acquired_.push_back({range, run.delivery_count});
  }
}

std::vector<AcquiredRange> Acquisition::without_aborted() {
  std::vector<AcquiredRange> kept;
  for (auto [rest, delivery_count] : acquired_) {
    auto batch =
        std::ranges::upper_bound(batches_, rest.first, {}, [](const LogBatch& one) { return one.offsets.end; });
    for (; batch != batches_.end() && batch->offsets.first < rest.end; ++batch) {
      if (!batch->is_aborted) continue;
      const OffsetRange aborted{std::max(rest.first, batch->offsets.first), std::min(rest.end, batch->offsets.end)};
      if (rest.first < aborted.first) kept.push_back({{rest.first, aborted.first}, delivery_count});
      for (auto& [first, run] : runs_.cut(aborted)) {
        run.state = DeliveryState::archived;
        run.durability = Durability::changed;
        run.member_id.clear();
      }
      rest.first = aborted.end;
    }
    if (rest.size() > 0) kept.push_back({rest, delivery_count});
  }
  return kept;
}

}  // namespace muir::server
