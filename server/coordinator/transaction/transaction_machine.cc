#include "server/coordinator/transaction/transaction_machine.h"

#include <algorithm>

#include "server/coordinator/transaction/transaction_record.h"

// The state of the transaction coordinator: replay, time-outs and expiration.
namespace muir::server {
namespace {

// One tick writes about this much, so that its batch fits into the topic and other requests are served in between.
constexpr std::size_t kTickBytesMax = 32 << 10;
constexpr std::chrono::milliseconds kTickPause{1};

}  // namespace

const TransactionMachine::Entry* TransactionMachine::find(std::string_view transactional_id) const {
  const auto found = entries_.find(transactional_id);
  return found == entries_.end() ? nullptr : &found->second;
}

bool TransactionMachine::is_current(const PreparedTransaction& prepared) const {
  const Entry* const entry = find(prepared.transactional_id);
  return entry != nullptr && entry->record_offset == prepared.record_offset;
}

void TransactionMachine::set_unmarked(const PreparedTransaction& prepared, PartitionSet partitions) {
  const auto found = entries_.find(prepared.transactional_id);
  if (found != entries_.end() && found->second.record_offset == prepared.record_offset)
    found->second.unmarked = std::move(partitions);
}

void TransactionMachine::write(std::string_view transactional_id, const TransactionMetadata& next,
                               Effects& effects) const {
  effects.records.push_back(transaction_record(transactional_id, next, cluster_version_()));
}

std::int16_t TransactionMachine::last_epoch_after(const Entry& entry, const TransactionMetadata& next) const {
  if (next.state == TransactionState::empty) return last_epoch_of_init_;
  if (!next.is_prepared()) return entry.last_epoch;
  if (next.client_version == TransactionVersion::v2) return entry.metadata.producer.epoch;
  const bool is_fenced = next.producer.epoch != entry.metadata.producer.epoch;
  return is_fenced ? std::int16_t{-1} : entry.last_epoch;
}

bool TransactionMachine::replay(const ReplayedRecord& record, bool is_live) {
  auto parsed = parse_transaction_record(record.key, record.value);
  if (!parsed) return false;
  const std::string id(parsed->transactional_id);
  if (parsed->value && parsed->value->state == TransactionState::ongoing) {
    ongoing_.insert(id);
    interrupted_.erase(id);
  } else {
    ongoing_.erase(id);
  }
  if (!parsed->value) {
    entries_.erase(id);
    interrupted_.erase(id);
    return true;
  }
  Entry& entry = entries_[id];
  if (is_live) entry.last_epoch = last_epoch_after(entry, *parsed->value);
  entry.metadata = std::move(*parsed->value);
  entry.record_offset = record.offset;
  entry.unmarked.reset();
  if (is_live && entry.metadata.is_prepared()) prepared_.push_back({id, entry.metadata, record.offset});
  return true;
}

void TransactionMachine::loaded(Moment now, Effects&) {
  for (const auto& [id, entry] : entries_) {
    if (entry.metadata.is_prepared()) prepared_.push_back({id, entry.metadata, entry.record_offset});
  }
  next_timeout_check_ = now.instant + settings_.timeout_check_interval;
  next_expiration_check_ = now.instant + settings_.expiration_check_interval;
  next_tick_ = std::min(next_timeout_check_, next_expiration_check_);
}

void TransactionMachine::import_id(const std::string& transactional_id, const TransactionMetadata& metadata,
                                   std::optional<InterruptedProducer> interrupted, Effects& effects) {
  write(transactional_id, metadata, effects);
  effects.is_atomic = false;
  effects.imported_ids.push_back(transactional_id);
  if (interrupted) interrupted_[transactional_id] = *interrupted;
}

void TransactionMachine::imported(std::string_view transactional_id, Moment /*now*/) {
  const std::string id(transactional_id);
  const Entry* const entry = find(id);
  if (entry == nullptr) {
    interrupted_.erase(id);
  } else if (entry->metadata.is_prepared()) {
    prepared_.push_back({id, entry->metadata, entry->record_offset});
  }
}

void TransactionMachine::unloaded(Effects&) {
  entries_.clear();
  ongoing_.clear();
  prepared_.clear();
  interrupted_.clear();
  overdue_.clear();
  next_tick_.reset();
}

std::optional<Instant> TransactionMachine::next_deadline() const { return next_tick_; }

// No request deletes a transactional id, so the oldest ones of a tenant without room expire early.  Their producers
// cannot continue, so a few ids are not worth it.
void TransactionMachine::collect_idle(std::string_view prefix, Moment now) {
  constexpr std::size_t kIdsKept = 32, kRoundsForAll = 8;
  constexpr int kEarlierByFactor = 7 * 24;  // An hour instead of a week.
  const std::chrono::milliseconds expiration = settings_.id_expiration / kEarlierByFactor;
  std::vector<std::pair<std::int64_t, std::string_view>> idle;
  for (auto at = entries_.lower_bound(prefix); at != entries_.end() && at->first.starts_with(prefix); ++at) {
    const TransactionMetadata& metadata = at->second.metadata;
    if (metadata.has_expired(now.expiry_ms(), expiration.count()))
      idle.emplace_back(metadata.last_update_ms, at->first);
  }
  if (idle.size() <= kIdsKept) return;
  const auto end = idle.begin() + static_cast<std::ptrdiff_t>(1 + (idle.size() - kIdsKept) / kRoundsForAll);
  std::ranges::nth_element(idle, end);
  for (auto at = idle.begin(); at != end; ++at) overdue_.emplace_back(at->second, expiration);
}

void TransactionMachine::collect_overdue(Moment now, const Effects& effects) {
  if (next_expiration_check_ <= now.instant) {
    next_expiration_check_ = now.instant + settings_.expiration_check_interval;
    for (const auto& [id, entry] : entries_) {
      if (entry.metadata.has_expired(now.expiry_ms(), settings_.id_expiration.count()))
        overdue_.emplace_back(id, settings_.id_expiration);
    }
  }
  if (next_timeout_check_ <= now.instant) {
    next_timeout_check_ = now.instant + settings_.timeout_check_interval;
    for (const std::string& id : ongoing_) {
      if (find(id)->metadata.has_timed_out(now.wall_ms)) overdue_.emplace_back(id, settings_.id_expiration);
    }
    if (!effects.nearly_full_prefixes) return;
    for (const std::string& prefix : effects.nearly_full_prefixes()) collect_idle(prefix, now);
  }
}

// A producer may have used an id since it was collected, so each is checked again.  If the log refuses the records, the
// next check finds their ids again.
void TransactionMachine::tick(Moment now, Effects& effects) {
  if (overdue_.empty()) collect_overdue(now, effects);
  for (std::size_t bytes = 0; !overdue_.empty() && bytes < kTickBytesMax; overdue_.pop_back()) {
    const auto& [id, expiration] = overdue_.back();
    const Entry* const entry = find(id);
    if (entry == nullptr) continue;
    if (entry->metadata.has_timed_out(now.wall_ms)) {
      write(id, entry->metadata.fenced(cluster_version_(), now.wall_ms), effects);
    } else if (entry->metadata.has_expired(now.expiry_ms(), expiration.count())) {
      effects.records.push_back(transaction_tombstone(id));
    } else {
      continue;
    }
    const CoordinatorRecord& written = effects.records.back();
    bytes += written.key.size() + (written.value ? written.value->size() : 0);
  }
  next_tick_ = overdue_.empty() ? std::min(next_timeout_check_, next_expiration_check_) : now.instant + kTickPause;
}

}  // namespace muir::server
