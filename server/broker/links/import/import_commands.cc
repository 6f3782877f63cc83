#include "server/broker/links/import/import_commands.h"

#include <set>
#include <string>
#include <utility>

#include "server/coordinator/transaction/transaction_record.h"

namespace muir::server {
namespace {

using RecordKeys = std::set<std::string_view>;

void add_record_keys(const std::vector<CoordinatorRecord>& records, RecordKeys& keys) {
  for (const CoordinatorRecord& record : records) keys.insert(as_text(record.key));
}

void remove_unless_in(const RecordKeys& kept, CoordinatorRecord tombstone, Effects& effects) {
  if (!kept.contains(as_text(tombstone.key))) effects.records.push_back(std::move(tombstone));
}

void fail_waiting_members(ClassicGroup& group, Effects& effects) {
  for (auto& [id, member] : group.members()) {
    group.answer_join(member, {.error = wire::ErrorCode::NOT_COORDINATOR, .member_id = id, .members = {}}, effects);
    group.answer_sync(member, {.error = wire::ErrorCode::NOT_COORDINATOR}, effects);
  }
}

void remove_other_offsets(const CommittedOffsets& offsets, const ImportEntry& entry, RecordKeys kept,
                          const TopicTest& is_copy, Effects& effects) {
  if (const OffsetTable::Topics* const topics = offsets.stable().topics_of(entry.id)) {
    for (const auto& [topic, partitions] : *topics) {
      if (!is_copy(topic)) continue;
      for (const auto& [partition, offset] : partitions)
        remove_unless_in(kept, offset_commit_tombstone(entry.id, topic, partition), effects);
    }
  }
  for (const ImportedOffsets& pending : entry.pending) add_record_keys(pending.records, kept);
  for (const auto& [topic, partition] : offsets.pending_of(entry.id))
    if (is_copy(topic)) remove_unless_in(kept, offset_commit_tombstone(entry.id, topic, partition), effects);
}

// Adds the tombstones of the keys that the group has here and not in `entry`.
void remove_other_keys(GroupMachine& machine, const ImportEntry& entry, const TopicTest& is_copy, Effects& effects) {
  RecordKeys kept;
  add_record_keys(entry.records, kept);
  if (entry.is_last) remove_other_offsets(machine.offsets(), entry, kept, is_copy, effects);
  if (const GroupKind* const kind = machine.kind_of(entry.id)) {
    Effects removal;
    kind->add_tombstones(entry.id, removal);
    for (CoordinatorRecord& tombstone : removal.records) remove_unless_in(kept, std::move(tombstone), effects);
  }
  ClassicGroup* const classic = machine.groups().find(entry.id);
  if (classic == nullptr) return;
  const bool is_removed = entry.records.empty() && entry.pending.empty();
  if (is_removed || !classic->is_simple()) remove_unless_in(kept, group_metadata_tombstone(entry.id), effects);
}

// Writing an offset again would overtake the pending one that an earlier import has written after it.
bool is_offset_needed(GroupMachine& machine, const OffsetCommitRecord& record, bool only_if_missing) {
  const CommittedOffset* const known = machine.offsets().stable().find(record.group, record.topic, record.partition);
  const bool is_pending = machine.offsets().is_pending(record.group, record.topic, record.partition);
  if (only_if_missing && (known != nullptr || is_pending)) return false;
  if (is_pending && known != nullptr && known->offset == record.value->offset) return false;
  return machine.deleted_topics().admit_commit(record.topic, record.value->topic_id, machine.end_offset());
}

}  // namespace

bool has_members(const GroupMachine& machine, std::string_view group_id) {
  if (const GroupKind* const kind = machine.kind_of(group_id)) return !kind->is_empty(group_id);
  const ClassicGroup* const classic = machine.groups().find(group_id);
  return classic != nullptr && !classic->members().empty();
}

bool import_group(GroupMachine& machine, const ImportEntry& entry, bool spares_members, const TopicTest& is_copy,
                  Effects& effects) {
  const bool stays = spares_members && has_members(machine, entry.id);
  effects.is_atomic = false;
  effects.imported_ids.push_back(entry.id);
  if (ClassicGroup* const classic = stays ? nullptr : machine.groups().find(entry.id))
    effects.if_accepted.emplace_back([classic](Effects& accepted) { fail_waiting_members(*classic, accepted); });
  if (!stays && entry.is_first && machine.type_of(entry.id)) remove_other_keys(machine, entry, is_copy, effects);
  for (const CoordinatorRecord& record : entry.records) {
    const auto parsed = parse_group_record(record.key, ByteView(*record.value));
    if (!parsed) continue;
    const auto* const offset = std::get_if<OffsetCommitRecord>(&*parsed);
    if (offset != nullptr ? is_offset_needed(machine, *offset, stays) : !stays) effects.records.push_back(record);
  }
  return !stays;
}

void wipe_group(GroupMachine& machine, std::string_view group_id, const TopicTest& is_copy, bool needs_offsets,
                Effects& effects) {
  const ImportEntry nothing{.id = std::string(group_id)};
  bool has_own = false, has_other = false;
  if (const OffsetTable::Topics* const topics = machine.offsets().stable().topics_of(nothing.id))
    for (const auto& [topic, partitions] : *topics) (is_copy(topic) ? has_own : has_other) = true;
  for (const auto& [topic, partition] : machine.offsets().pending_of(nothing.id))
    (is_copy(topic) ? has_own : has_other) = true;
  if (has_other) {
    effects.is_atomic = false;
    remove_other_offsets(machine.offsets(), nothing, {}, is_copy, effects);
  } else if (has_own || !needs_offsets) {
    import_group(machine, nothing, false, is_copy, effects);
  }
}

void cut_offsets(GroupMachine& machine, const std::string& group_id, const std::map<TopicPartition, std::int64_t>& ends,
                 Effects& effects) {
  const OffsetTable::Topics* const topics = machine.offsets().stable().topics_of(group_id);
  if (topics == nullptr) return;
  for (const auto& [topic, partitions] : *topics) {
    for (auto [partition, committed] : partitions) {
      const auto end = ends.find({topic, partition});
      if (end == ends.end() || committed.offset <= end->second) continue;
      committed.offset = end->second;
      committed.leader_epoch = -1;
      effects.is_atomic = false;
      effects.imported_ids.push_back(group_id);
      effects.records.push_back(offset_commit_record(group_id, topic, partition, to_commit_value(committed)));
    }
  }
}

void import_share_states(const ShareStateMachine& machine, const ImportEntry& entry, Effects& effects) {
  effects.is_atomic = false;
  effects.imported_ids.push_back(entry.id);
  if (entry.is_first && entry.is_last) {
    RecordKeys kept;
    add_record_keys(entry.records, kept);
    const ShareStateMachine::Entries& states = machine.entries();
    for (auto at = states.lower_bound({entry.id, kZeroUuid, 0}); at != states.end() && at->first.group_id == entry.id;
         ++at)
      remove_unless_in(kept, share_state_tombstone(at->first), effects);
  }
  effects.records.insert(effects.records.end(), entry.records.begin(), entry.records.end());
}

bool is_idle(const TransactionMetadata& metadata) {
  return metadata.state != TransactionState::ongoing && !metadata.is_prepared();
}

bool import_transaction(TransactionMachine& machine, const ImportEntry& entry, bool is_failover, Effects& effects,
                        bool replaces_idle) {
  if (entry.records.size() != 1) return false;
  const auto parsed = parse_transaction_record(entry.records[0].key, ByteView(*entry.records[0].value));
  if (!parsed || parsed->transactional_id != entry.id || !is_valid_transactional_id(entry.id)) return false;
  const ProducerId id = parsed->value->producer.id;
  if (const TransactionMachine::Entry* const known = machine.find(entry.id)) {
    const bool is_same = known->metadata.producer.id == id || known->metadata.previous_producer_id == id;
    const bool is_older = !is_same || known->metadata.last_update_ms < parsed->value->last_update_ms;
    if (!replaces_idle || !is_idle(known->metadata) || !is_older) return is_same;
  }
  std::optional<InterruptedProducer> interrupted;
  if (const auto epoch = entry.interrupted_epoch)
    interrupted =
        InterruptedProducer{id, *epoch, is_failover ? TransactionMetadata::kFencingEpoch : *epoch, is_failover};
  machine.import_id(entry.id, *parsed->value, interrupted, effects);
  return true;
}

bool wipe_transaction(const TransactionMachine& machine, std::string_view transactional_id,
                      const std::function<bool(const TopicPartition&)>& is_copy, Moment now, Effects& effects) {
  const TransactionMetadata& known = machine.find(transactional_id)->metadata;
  const bool is_ongoing = known.state == TransactionState::ongoing;
  TransactionMetadata next = is_ongoing ? known.fenced(known.client_version, now.wall_ms) : known;
  std::erase_if(next.partitions, is_copy);
  const bool needs_markers = next.is_prepared() && !next.partitions.empty();
  if (needs_markers && next == known) return false;
  effects.is_atomic = false;
  effects.imported_ids.emplace_back(transactional_id);
  effects.records.push_back(needs_markers ? transaction_record(transactional_id, next, TransactionVersion::v0)
                                          : transaction_tombstone(transactional_id));
  return !needs_markers;
}

}  // namespace muir::server
