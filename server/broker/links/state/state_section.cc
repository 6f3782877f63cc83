#include "server/broker/links/state/state_section.h"

#include <iterator>

#include "server/broker/links/state/group_record_types.h"
#include "server/coordinator/share_state/share_state_record.h"
#include "server/coordinator/share_state/share_update.h"
#include "server/runtime/yield_to_loop.h"
#include "wire/schema/share_group_state_partition_metadata_key.h"
#include "wire/schema/share_snapshot_key.h"
#include "wire/schema/share_update_key.h"

namespace muir::server {
namespace {

constexpr std::size_t kShareStateBytesMax = 1 << 20;  // Each update has to combine all batches of its partition.

std::optional<StoredShareState> share_state_in(const EntryKey& key, const StateEntry& entry) {
  if (entry.value.size() > kShareStateBytesMax) return std::nullopt;
  auto record = parse_share_state_record(key.record_key(), as_bytes(entry.value));
  return record ? std::move(record->value) : std::nullopt;
}

}  // namespace

void StateSection::apply(StateChange change) {
  const EntryKey key = EntryKey::of(change.key);
  if (topic_ == FollowedTopic::shares && key.type == wire::ShareUpdateKey::kApiKey) {
    if (change.entry) update_share(key, std::move(*change.entry));
    return;
  }
  if (key.type == EntryKey::kOffset && !pending_.empty()) remove_pending(key, INT64_MAX);
  set(std::move(change.key), std::move(change.entry));
}

void StateSection::update_share(const EntryKey& key, StateEntry update) {
  const EntryKey snapshot{key.name, wire::ShareSnapshotKey::kApiKey, key.rest};
  const auto found = entries_.find(snapshot.text());
  const auto newer = share_state_in(key, update);
  // The source may have pruned the snapshot.  A newer one follows then.
  auto stored = found == entries_.end() ? newer : share_state_in(snapshot, found->second);
  update.value.clear();
  if (stored && newer) {
    apply_share_update(stored->state, newer->state);
    update.value = as_text(*share_snapshot_record({}, *stored).value);
  }
  set(snapshot.text(), std::move(update));
}

// The latest record of an offset wins, whenever its transaction commits.
void StateSection::remove_pending(const EntryKey& offset, std::int64_t order_max) {
  const Range range = with_prefix(EntryKey{offset.name, EntryKey::kPendingOffset, offset.rest}.text());
  for (auto next = range.first; next != range.last;) {
    const auto& [key, entry] = *next++;
    if (entry.order <= order_max) set(key, std::nullopt);
  }
}

Task<void> StateSection::end_transaction(std::int64_t batch_producer_id, bool is_commit) {
  const Pending::value_type first(batch_producer_id, std::string_view());
  TurnBudget budget;
  for (auto at = pending_.lower_bound(first); at != pending_.end() && at->first == batch_producer_id;
       at = pending_.lower_bound(first)) {
    const std::string key(at->second);
    const EntryKey committed = EntryKey::of(key).committed();
    if (is_commit && committed.name) {
      const StateEntry& pending = entries_.at(key);
      set(committed.text(), StateEntry{std::string(PendingValue::of(pending.value).offset)});
      remove_pending(committed, pending.order);
    }
    set(key, std::nullopt);
    if (budget.is_spent(4)) co_await budget.next();
  }
}

void StateSection::set(std::string key, std::optional<StateEntry> entry) {
  auto at = entries_.lower_bound(key);
  const bool exists = at != entries_.end() && at->first == key;
  if (exists ? entry == at->second : !entry) return;
  const std::int16_t type = EntryKey::of(key).type;
  if (topic_ == FollowedTopic::transactions || type == EntryKey::kOffset ||
      (type == EntryKey::kPendingOffset && EntryKey::of(key).name))
    ++commits_;
  if (unsaved_ != nullptr) {
    (entry ? unsaved_->removed : unsaved_->written).erase(key);
    if ((entry ? unsaved_->written : unsaved_->removed).insert(key).second)
      unsaved_->bytes += key.size() + (entry ? entry->value.size() : 0);
  }
  if (exists) account(at, false);
  if (!entry) {
    entries_.erase(at);
    return;
  }
  if (!exists) at = entries_.emplace_hint(at, std::move(key), StateEntry());
  std::swap(at->second, *entry);  // An assignment could keep the memory of a larger value.
  account(at, true);
}

// Called while the entry is in the map.
void StateSection::account(Entries::const_iterator entry, bool is_added) {
  const EntryKey key = EntryKey::of(entry->first);
  const auto has_name = [&](auto other) {
    return other != entries_.end() && EntryKey::of(other->first).name == key.name;
  };
  const bool is_alone =
      key.name && !has_name(std::next(entry)) && (entry == entries_.begin() || !has_name(std::prev(entry)));
  const std::size_t bytes = entry_bytes(entry->first, entry->second.value);
  const bool is_pending = key.type == EntryKey::kPendingOffset;
  if (key.type == wire::ShareGroupStatePartitionMetadataKey::kApiKey) share_groups_ += is_added ? 1 : -1;
  if (is_added) {
    bytes_ += bytes;
    if (is_alone) ++name_count_;
    if (is_pending) pending_.emplace(key.batch_producer_id(), entry->first);
    if (entry->second.value.empty()) unreadable_.insert(entry->first);
  } else {
    bytes_ -= bytes;
    if (is_alone) --name_count_;
    if (is_pending) pending_.erase({key.batch_producer_id(), entry->first});
    unreadable_.erase(entry->first);
  }
}

Task<void> StateSection::replace_by(StateSection& newer) {
  TurnBudget budget;
  for (auto old = entries_.begin(); old != entries_.end() || !newer.entries_.empty();) {
    const auto next = newer.entries_.begin();
    if (next == newer.entries_.end() || (old != entries_.end() && old->first < next->first)) {
      set((old++)->first, std::nullopt);
    } else {
      const bool has_key = old != entries_.end() && old->first == next->first;
      if (!has_key || old->second != next->second) set(next->first, next->second);
      if (has_key) ++old;
      newer.account(next, false);
      newer.entries_.erase(next);
    }
    if (budget.is_spent(1)) co_await budget.next();
  }
}

Task<void> StateSection::clear() {
  StateSection none(topic_);
  co_await replace_by(none);
}

// The prefix begins with the length of a name, so not all of its bytes are 0xff.
StateSection::Range StateSection::with_prefix(std::string prefix) const {
  const auto first = entries_.lower_bound(prefix);
  if (first == entries_.end() || !first->first.starts_with(prefix)) return {first, first};
  prefix.resize(prefix.find_last_not_of('\xff') + 1);
  prefix.back() = static_cast<char>(static_cast<unsigned char>(prefix.back()) + 1);
  return {first, entries_.lower_bound(prefix)};
}

StateSection::Range StateSection::entries_of(std::string_view name) const {
  return with_prefix(EntryKey{name}.name_prefix());
}

StateSection::Range StateSection::entries_of(std::string_view name, std::int16_t type) const {
  return with_prefix(EntryKey{name, type}.text());
}

std::vector<std::string_view> StateSection::names() const {
  std::vector<std::string_view> found;
  for (auto at = entries_.begin(); found.size() < name_count_; at = entries_of(found.back()).last)
    found.push_back(*EntryKey::of(at->first).name);
  return found;
}

std::string_view StateSection::group_type(std::string_view name) const {
  std::pair<std::int64_t, std::string_view> newest{INT64_MIN, "classic"};
  for (const auto& [key, entry] : Range{entries_of(name, EntryKey::kOffset).last, entries_of(name).last}) {
    const GroupRecordType* const type = find_group_record_type(EntryKey::of(key).type);
    if (type != nullptr && entry.order >= newest.first) newest = {entry.order, type->group_type};
  }
  return newest.second;
}

std::optional<std::string_view> StateSection::unreadable_name() const {
  return unreadable_.empty() ? std::nullopt : EntryKey::of(*unreadable_.begin()).name;
}

}  // namespace muir::server
