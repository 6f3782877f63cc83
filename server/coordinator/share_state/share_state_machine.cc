#include "server/coordinator/share_state/share_state_machine.h"

#include <algorithm>

#include "server/coordinator/share_state/share_update.h"
#include "server/coordinator/share_state/state_batches.h"

namespace muir::server {
namespace {

using wire::ErrorCode;
using Operation = ShareStateOperation;

// The limits of one tick, so that its records fit into a batch and it does not block the shard.
constexpr std::size_t kSweptEntriesMax = 200;
constexpr std::size_t kSweptBytesMax = 256 << 10;

ShareStateResult invalid(std::string message) { return {ErrorCode::INVALID_REQUEST, std::move(message), {}}; }
ShareStateResult failure(ErrorCode error) { return {error, {}, {}}; }

ShareState summary_of(const ShareState& state) {
  return {state.state_epoch, state.leader_epoch, state.start_offset, state.delivery_complete_count, {}};
}

// Wraps around, as in Kafka.  The value may come from any record on the disk.
std::int32_t next_epoch(std::int32_t epoch) { return static_cast<std::int32_t>(static_cast<std::uint32_t>(epoch) + 1); }

StoredShareState initial_snapshot(const ShareState& requested, const ShareStateMachine::Entry* entry, Moment now) {
  const ShareState state{.state_epoch = requested.state_epoch,
                         .leader_epoch = 0,
                         .start_offset = requested.start_offset,
                         .delivery_complete_count = requested.start_offset == -1 ? -1 : 0,
                         .batches = {}};
  return {entry != nullptr ? next_epoch(entry->stored.snapshot_epoch) : 0, state, now.wall_ms, now.wall_ms};
}

// The count belongs to its start offset.  Writes may arrive in any order.
std::int32_t newest_complete_count(const ShareState& current, const ShareState& update) {
  if (update.start_offset == current.start_offset)
    return std::max(update.delivery_complete_count, current.delivery_complete_count);
  return update.start_offset > current.start_offset ? update.delivery_complete_count : current.delivery_complete_count;
}

}  // namespace

ShareStateResult ShareStateMachine::validate(const ShareStateCommand& command, const Entry* entry) const {
  const bool is_write = command.operation == Operation::write;
  const bool has_leader_epoch = is_write || command.operation == Operation::read;
  const bool has_state_epoch = is_write || command.operation == Operation::initialize;
  const ShareState& requested = command.state;
  if (command.key.partition < 0) return invalid("The partition id cannot be a negative number.");
  if (has_leader_epoch && requested.leader_epoch < 0) return invalid("The leader epoch cannot be a negative number.");
  if (has_state_epoch && requested.state_epoch < 0) return invalid("The state epoch cannot be a negative number.");
  if (entry != nullptr) {
    if (has_leader_epoch && requested.leader_epoch < entry->leader_epoch_max)
      return failure(ErrorCode::FENCED_LEADER_EPOCH);
    if (has_state_epoch && requested.state_epoch < entry->stored.state.state_epoch)
      return failure(ErrorCode::FENCED_STATE_EPOCH);
  } else if (has_leader_epoch) {
    return invalid(std::string(is_write ? "Write" : "Read") +
                   " operation on uninitialized share partition not allowed.");
  }
  return failure(exists_(command.key) ? ErrorCode::NONE : ErrorCode::UNKNOWN_TOPIC_OR_PARTITION);
}

ShareStateResult ShareStateMachine::execute(const ShareStateCommand& command, Moment now, Effects& effects) const {
  const auto found = entries_.find(command.key);
  const Entry* const entry = found != entries_.end() ? &found->second : nullptr;
  ShareStateResult result = validate(command, entry);
  // A successor may have initialized the partition, and brokers do not repeat a command after this error.
  effects.needs_confirmed_leader = entry == nullptr && result.error == ErrorCode::INVALID_REQUEST;
  if (result.error != ErrorCode::NONE) return result;
  if (command.operation == Operation::initialize) {
    effects.records.push_back(share_snapshot_record(command.key, initial_snapshot(command.state, entry, now)));
  } else if (command.operation == Operation::remove) {
    // Also without an entry: the commit proves the leadership, and does not wait for the end of an idle fetch.
    effects.records.push_back(share_state_tombstone(command.key));
  } else if (entry == nullptr) {
    return result;
  } else if (command.operation == Operation::read) {
    result.state = entry->stored.state;
    ShareState update = summary_of(entry->stored.state);
    update.leader_epoch = command.state.leader_epoch;
    if (update.leader_epoch != entry->leader_epoch_max)
      effects.records.push_back(record_of(command.key, *entry, std::move(update), now));
  } else if (command.operation == Operation::write) {
    ShareState update = command.state;
    update.leader_epoch = entry->stored.state.leader_epoch;  // Only a read changes it.
    effects.records.push_back(record_of(command.key, *entry, std::move(update), now));
  } else {
    result.state = summary_of(entry->stored.state);
  }
  return result;
}

// Returns an update, or a snapshot that contains it if there were enough updates.
CoordinatorRecord ShareStateMachine::record_of(const SharePartitionKey& key, const Entry& entry, ShareState update,
                                               Moment now) const {
  const ShareState& current = entry.stored.state;
  const bool is_snapshot = entry.updates >= settings_.updates_per_snapshot;
  update.delivery_complete_count = newest_complete_count(current, update);
  update.start_offset = std::max(update.start_offset, current.start_offset);
  update.state_epoch = current.state_epoch;
  if (is_snapshot) append_batches(update.batches, current.batches);
  update.batches = combine_batches(update.batches, update.start_offset);
  const std::int32_t epoch = entry.stored.snapshot_epoch;
  if (!is_snapshot) return share_update_record(key, {epoch, std::move(update)});
  return share_snapshot_record(key, {next_epoch(epoch), std::move(update), now.wall_ms, now.wall_ms});
}

void ShareStateMachine::remove_if(const KeyFilter& matches, Effects& effects) const {
  effects.is_atomic = false;
  for (const auto& [key, entry] : entries_) {
    if (matches(key)) effects.records.push_back(share_state_tombstone(key));
  }
}

Offset ShareStateMachine::first_needed_offset() const {
  Offset first = end_offset_;
  for (const auto& [key, entry] : entries_) first = std::min(first, entry.snapshot_offset);
  return first;
}

bool ShareStateMachine::replay(const ReplayedRecord& record, bool /*is_live*/) {
  auto parsed = parse_share_state_record(record.key, record.value);
  end_offset_ = record.offset + 1;
  if (!parsed) return false;
  const bool is_snapshot = parsed->type == ShareStateRecord::Type::snapshot;
  if (!parsed->value) {
    if (is_snapshot) entries_.erase(parsed->key);
    return true;
  }
  if (parsed->value->create_timestamp == parsed->value->write_timestamp) has_new_records_ = true;
  if (is_snapshot) {
    replay_snapshot(parsed->key, std::move(*parsed->value), record.offset);
  } else {
    replay_update(parsed->key, *parsed->value, record.offset);
  }
  return true;
}

void ShareStateMachine::replay_snapshot(const SharePartitionKey& key, StoredShareState snapshot, Offset offset) {
  Entry& entry = entries_[key];
  entry.leader_epoch_max = std::max(entry.leader_epoch_max, snapshot.state.leader_epoch);
  entry.stored = std::move(snapshot);
  entry.updates = 0;
  entry.snapshot_offset = offset;
}

void ShareStateMachine::replay_update(const SharePartitionKey& key, const StoredShareState& update, Offset offset) {
  // The snapshot of this update may have been pruned.  A newer snapshot or a tombstone follows then.
  if (!entries_.contains(key)) replay_snapshot(key, update, offset);
  Entry& entry = entries_.at(key);
  ShareState& state = entry.stored.state;
  apply_share_update(state, update.state);
  entry.leader_epoch_max = std::max(entry.leader_epoch_max, state.leader_epoch);
  ++entry.updates;
}

void ShareStateMachine::loaded(Moment now, Effects& /*effects*/) {
  next_sweep_ = now.instant + settings_.cold_snapshot_interval;
}

void ShareStateMachine::unloaded(Effects& /*effects*/) {
  entries_.clear();
  next_sweep_.reset();
}

void ShareStateMachine::tick(Moment now, Effects& effects) {
  if (!next_sweep_ || *next_sweep_ > now.instant) return;
  // An idle partition writes its cold snapshots once.
  if (!sweep_position_) sweep_writes_snapshots_ = std::exchange(has_new_records_, false);
  const std::int64_t cold_ms = now.wall_ms - settings_.cold_snapshot_interval.count();
  auto at = sweep_position_ ? entries_.lower_bound(*sweep_position_) : entries_.begin();
  for (std::size_t count = 0, bytes = 0; at != entries_.end() && count < kSweptEntriesMax && bytes < kSweptBytesMax;
       ++at, ++count) {
    const auto& [key, entry] = *at;
    if (!exists_(key)) {
      effects.records.push_back(share_state_tombstone(key));
      bytes += effects.records.back().key.size();
    } else if (sweep_writes_snapshots_ && entry.stored.write_timestamp <= cold_ms) {
      const StoredShareState& old = entry.stored;
      const StoredShareState again{next_epoch(old.snapshot_epoch), old.state, old.create_timestamp, now.wall_ms};
      const CoordinatorRecord& record = effects.records.emplace_back(share_snapshot_record(key, again));
      bytes += record.key.size() + record.value->size();
    }
  }
  if (sweep_writes_snapshots_ && !effects.records.empty()) {
    effects.stored = [this](std::optional<ErrorCode> failure, Moment, Effects&) {
      if (failure) has_new_records_ = true;  // The next sweep writes the snapshots, so that the log can be pruned.
    };
  }
  sweep_position_ = at != entries_.end() ? std::optional(at->first) : std::nullopt;
  next_sweep_ = now.instant + (sweep_position_ ? std::chrono::milliseconds(1) : settings_.cold_snapshot_interval);
}

}  // namespace muir::server
