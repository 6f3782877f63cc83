#include "server/broker/share/in_flight_records.h"

#include <algorithm>
#include <limits>

namespace muir::server {
namespace {

using wire::ErrorCode;

// The limits of stored values, which leave room for additions.
constexpr std::int64_t kOffsetMax = std::numeric_limits<std::int64_t>::max() - (std::int64_t{1} << 32);
constexpr std::int16_t kDeliveryCountMax = std::numeric_limits<std::int16_t>::max() - 1;

bool is_valid(const ShareStateBatch& batch, Offset previous_end) {
  const auto state = DeliveryState{batch.delivery_state};
  return batch.first_offset >= previous_end.value && batch.last_offset >= batch.first_offset &&
         batch.last_offset < kOffsetMax && state >= DeliveryState::available && state <= DeliveryState::archived;
}

void change(RecordRun& run, DeliveryState state) {
  run.state = state;
  run.durability = Durability::changed;
  run.member_id.clear();
}

void discard(RecordRun& run, const DeliveryRules& rules) {
  change(run, rules.has_dead_letter_queue ? DeliveryState::archiving : DeliveryState::archived);
}

void unlock(RecordRun& run, const DeliveryRules& rules) {
  if (run.delivery_count >= rules.delivery_count_limit) return discard(run, rules);
  change(run, DeliveryState::available);
}

void acknowledge_run(RecordRun& run, AcknowledgeType type, const DeliveryRules& rules, Instant now) {
  switch (type) {
    case AcknowledgeType::gap:
      return change(run, DeliveryState::archived);
    case AcknowledgeType::accept:
      return change(run, DeliveryState::acknowledged);
    case AcknowledgeType::release:
      return unlock(run, rules);
    case AcknowledgeType::reject:
      run.is_rejected = true;
      return discard(run, rules);
    case AcknowledgeType::renew:
      run.lock_deadline = now + rules.lock_duration;
      return;
  }
}

AcknowledgeResult invalid_state(const char* message) { return {ErrorCode::INVALID_RECORD_STATE, message}; }

constexpr const char* kOffsetNotAcquired = "The offset cannot be acknowledged. The offset is not acquired.";

AcknowledgeResult check_owner(const RecordRun& run, std::string_view member_id) {
  const bool is_whole_batch = run.offsets == run.batch;
  if (run.state != DeliveryState::acquired) {
    return invalid_state(is_whole_batch ? "The batch cannot be acknowledged. The batch is not in the acquired state."
                                        : kOffsetNotAcquired);
  }
  if (run.member_id == member_id) return {};
  return invalid_state(is_whole_batch ? "Member is not the owner of batch record"
                                      : "Member is not the owner of offset");
}

// Appends the durable part of a run's state.  A delivery in progress is not part of it.
void append_state_batch(const RecordRun& run, std::vector<ShareStateBatch>& batches) {
  ShareStateBatch batch{run.offsets.first.value, run.offsets.end.value - 1, static_cast<std::int8_t>(run.state),
                        run.delivery_count};
  if (run.state == DeliveryState::acquired) {
    batch.delivery_state = static_cast<std::int8_t>(DeliveryState::available);
    --batch.delivery_count;
  }
  if (!batches.empty() && batches.back().last_offset + 1 == batch.first_offset &&
      batches.back().delivery_state == batch.delivery_state && batches.back().delivery_count == batch.delivery_count) {
    batches.back().last_offset = batch.last_offset;
  } else {
    batches.push_back(batch);
  }
}

}  // namespace

std::optional<InFlightRecords> InFlightRecords::restore(const ShareState& stored, const DeliveryRules& rules) {
  if (stored.start_offset < 0) return std::nullopt;
  InFlightRecords records(Offset{std::min(stored.start_offset, kOffsetMax)});
  for (const ShareStateBatch& batch : stored.batches) {
    if (!is_valid(batch, records.end_offset())) return std::nullopt;
    RecordRun run;
    run.offsets = {Offset{batch.first_offset}, Offset{batch.last_offset + 1}};
    run.batch = run.offsets;
    run.state = DeliveryState{batch.delivery_state};
    if (run.state == DeliveryState::acquired) run.state = DeliveryState::available;
    run.delivery_count = std::clamp<std::int16_t>(batch.delivery_count, 0, kDeliveryCountMax);
    run.is_rejected = run.state == DeliveryState::archiving && run.delivery_count < rules.delivery_count_limit;
    records.runs_.add(std::move(run));
  }
  records.advance_start_offset();
  return records;
}

std::int64_t InFlightRecords::free_locks(const DeliveryRules& rules) const {
  return rules.record_locks_max - (end_offset() - start_offset_);
}

std::optional<OffsetRange> InFlightRecords::next_read(std::int64_t records_max, const DeliveryRules& rules) const {
  std::optional<OffsetRange> read;
  std::int64_t wanted = std::max<std::int64_t>(records_max, 1);
  const auto include = [&](Offset first, std::int64_t count) {
    if (count <= 0 || wanted <= 0) return;
    read = OffsetRange{read ? read->first : first, first + std::min(count, wanted)};
    wanted -= count;
  };
  Offset previous_end = start_offset_;
  for (const auto& [first, run] : runs_) {
    include(previous_end, first - previous_end);
    if (wanted <= 0 && (!read || run.batch.first >= read->end)) break;
    if (run.state == DeliveryState::available) {
      include(first, run.offsets.size());
      read->end = std::max(read->end, run.offsets.end);  // A batch is redelivered as a whole.
    }
    previous_end = run.offsets.end;
  }
  include(end_offset(), free_locks(rules));
  return read;
}

std::vector<AcquiredRange> InFlightRecords::acquire(AcquireRequest request, Offset read_from,
                                                    std::span<const LogBatch> batches, const DeliveryRules& rules,
                                                    Instant now) {
  if (batches.empty() || request.records_max <= 0) return {};
  OffsetRange range{std::max({start_offset_, read_from, batches.front().offsets.first}), batches.back().offsets.end};
  if (const std::int64_t free = free_locks(rules); free > 0) {
    request.records_max = std::min(request.records_max, free);
  } else {
    range.end = std::min(range.end, end_offset());
  }
  archive_missing({std::max(start_offset_, read_from), range.first});
  return Acquisition(runs_, request, batches, rules, now).acquire(range);
}

void InFlightRecords::archive_missing(OffsetRange range) {
  if (range.size() <= 0) return;
  if (runs_.empty() && range.first == start_offset_) {
    start_offset_ = range.end;
    return;
  }
  std::vector<OffsetRange> holes;
  Offset previous_end = range.first;
  for (auto& [first, run] : runs_.cut(range)) {
    if (previous_end < first) holes.push_back({previous_end, first});
    if (run.state == DeliveryState::available) change(run, DeliveryState::archived);
    previous_end = run.offsets.end;
  }
  if (previous_end < range.end) holes.push_back({previous_end, range.end});
  for (const OffsetRange hole : holes)
    runs_.add({.offsets = hole, .batch = hole, .state = DeliveryState::archived, .durability = Durability::changed});
}

AcknowledgeResult InFlightRecords::acknowledge(std::string_view member_id,
                                               std::span<const Acknowledgement> acknowledgements,
                                               const DeliveryRules& rules, Instant now) {
  Offset last_unlocked = kNoOffset;
  for (const Acknowledgement& one : acknowledgements) {
    if (one.last_offset < start_offset_) continue;
    // An acknowledgement may begin at the last offset of the previous one.
    if (one.first_offset == last_unlocked && last_unlocked != kNoOffset) return invalid_state(kOffsetNotAcquired);
    if (auto checked = check(member_id, one, rules); checked.error != ErrorCode::NONE) return checked;
    if (one.type_at(one.last_offset) != AcknowledgeType::renew) last_unlocked = one.last_offset;
  }
  for (const Acknowledgement& one : acknowledgements) apply(one, rules, now);
  return {};
}

AcknowledgeResult InFlightRecords::check(std::string_view member_id, const Acknowledgement& acknowledgement,
                                         const DeliveryRules& rules) const {
  const Offset first = std::max(acknowledgement.first_offset, start_offset_);
  if (runs_.at_or_before(first) == nullptr)
    return invalid_state("Batch record not found. The request batch offsets are not found in the cache.");
  const Offset known_end = runs_.at_or_before(acknowledgement.last_offset)->offsets.end;
  if (known_end <= first)
    return {ErrorCode::INVALID_REQUEST,
            "Batch record not found. The first offset in request is past acquired records."};
  if (known_end <= acknowledgement.last_offset)
    return {ErrorCode::INVALID_REQUEST, "Batch record not found. The last offset in request is past acquired records."};
  for (const auto& [run_first, run] : runs_.overlapping({first, acknowledgement.last_offset + 1}))
    if (auto checked = check_owner(run, member_id); checked.error != ErrorCode::NONE) return checked;
  const auto is_renew = [](std::int8_t type) { return AcknowledgeType{type} == AcknowledgeType::renew; };
  if (!rules.may_renew && std::ranges::any_of(acknowledgement.types, is_renew))
    return invalid_state("Renewing acquisition locks is not enabled for the group.");
  return {};
}

void InFlightRecords::apply(const Acknowledgement& acknowledgement, const DeliveryRules& rules, Instant now) {
  const Offset end = acknowledgement.last_offset + 1;
  for (Offset first = std::max(acknowledgement.first_offset, start_offset_); first < end;) {
    const AcknowledgeType type = acknowledgement.type_at(first);
    Offset same_end = acknowledgement.types.size() == 1 ? end : first + 1;
    while (same_end < end && acknowledgement.type_at(same_end) == type) ++same_end;
    for (auto& [run_first, run] : runs_.cut({first, same_end})) acknowledge_run(run, type, rules, now);
    first = same_end;
  }
}

void InFlightRecords::release(std::string_view member_id, const DeliveryRules& rules) {
  for (auto& [first, run] : runs_)
    if (run.state == DeliveryState::acquired && run.member_id == member_id) unlock(run, rules);
}

void InFlightRecords::expire_locks(const DeliveryRules& rules, Instant now) {
  for (auto& [first, run] : runs_)
    if (run.state == DeliveryState::acquired && run.lock_deadline <= now) unlock(run, rules);
}

std::optional<Instant> InFlightRecords::next_lock_deadline() const {
  std::optional<Instant> deadline;
  for (const auto& [first, run] : runs_)
    if (run.state == DeliveryState::acquired) deadline = std::min(deadline.value_or(Instant::max()), run.lock_deadline);
  return deadline;
}

bool InFlightRecords::skip_to(Offset log_start_offset) {
  for (const auto& [first, run] : runs_.overlapping({start_offset_, log_start_offset}))
    if (run.state == DeliveryState::archiving) return false;
  start_offset_ = std::max(start_offset_, log_start_offset);
  runs_.remove_below(start_offset_);
  advance_start_offset();
  return true;
}

std::vector<DeadLetters> InFlightRecords::dead_letters(std::int64_t records_max) const {
  std::vector<DeadLetters> letters;
  for (const auto& [first, run] : runs_) {
    if (records_max <= 0) break;
    if (run.state != DeliveryState::archiving || run.durability != Durability::durable) continue;
    letters.push_back(
        {{first, first + std::min(run.offsets.size(), records_max)}, run.delivery_count, run.is_rejected});
    records_max -= run.offsets.size();
  }
  return letters;
}

void InFlightRecords::archive(OffsetRange offsets) {
  for (auto& [first, run] : runs_.cut(offsets))
    if (run.state == DeliveryState::archiving) change(run, DeliveryState::archived);
}

bool InFlightRecords::has_changes() const {
  return std::any_of(runs_.begin(), runs_.end(),
                     [](const auto& entry) { return entry.second.durability == Durability::changed; });
}

ShareState InFlightRecords::begin_write() {
  ShareState update;
  update.start_offset = start_offset_.value;
  std::int64_t finished = 0;
  for (auto& [first, run] : runs_) {
    if (run.is_finished()) finished += run.offsets.size();
    if (run.durability != Durability::changed) continue;
    run.durability = Durability::being_written;
    append_state_batch(run, update.batches);
  }
  update.delivery_complete_count =
      static_cast<std::int32_t>(std::min<std::int64_t>(finished, std::numeric_limits<std::int32_t>::max()));
  return update;
}

void InFlightRecords::end_write(bool has_succeeded) {
  for (auto& [first, run] : runs_) {
    if (run.durability == Durability::being_written)
      run.durability = has_succeeded ? Durability::durable : Durability::changed;
  }
  advance_start_offset();
}

void InFlightRecords::advance_start_offset() {
  for (const auto& [first, run] : runs_) {
    if (first != start_offset_ || !run.is_finished() || run.durability != Durability::durable) break;
    start_offset_ = run.offsets.end;
  }
  runs_.remove_below(start_offset_);
}

}  // namespace muir::server
