#include "server/broker/links/state/linked_state.h"

#include <algorithm>
#include <map>
#include <set>
#include <utility>

#include "server/broker/links/state/group_record_types.h"
#include "server/broker/links/state/record_renaming.h"
#include "server/broker/links/state/state_table.h"
#include "server/coordinator/group/group_record.h"
#include "server/coordinator/machine/record_coding.h"
#include "server/coordinator/transaction/transaction_record.h"
#include "server/metadata/state/internal_topics.h"
#include "wire/schema/consumer_group_member_metadata_value.h"
#include "wire/schema/share_group_member_metadata_value.h"
#include "wire/schema/streams_group_member_metadata_value.h"

namespace muir::server {
namespace {

std::size_t name_count_in(const StateTable& table, FollowedTopic topic) {
  std::size_t count = 0;
  for (const StateSection* const section : table.sections(topic)) count += section->name_count();
  return count;
}

std::int64_t last_change_of(const StateSection& section, std::string_view group) {
  std::int64_t last = 0;
  for (const auto& [key, entry] : section.entries_of(group)) {
    const std::int16_t type = EntryKey::of(key).type;
    if (type != EntryKey::kPendingOffset) last = std::max(last, entry.order);
    if (type != EntryKey::kOffset) continue;
    if (const auto offset = decode_value<wire::OffsetCommitValue>(as_bytes(entry.value)))
      last = std::max(last, (*offset)->commit_timestamp);
  }
  return last;
}

// A name is in two sections if the source's topic has got more partitions.  The newer state applies.
const StateSection* section_with(const StateTable& table, std::string_view group) {
  const StateSection* found = nullptr;
  for (const StateSection* const section : table.sections(FollowedTopic::groups)) {
    if (section->entries_of(group).empty()) continue;
    if (found == nullptr || last_change_of(*section, group) > last_change_of(*found, group)) found = section;
  }
  return found;
}

std::map<std::string_view, const StateEntry*> newest_entries(const StateTable& table, FollowedTopic topic) {
  std::map<std::string_view, const StateEntry*> entries;
  for (const StateSection* const section : table.sections(topic)) {
    for (const auto& [key, entry] : section->entries()) {
      const StateEntry*& newest = entries[key];
      if (newest == nullptr || newest->order < entry.order) newest = &entry;
    }
  }
  return entries;
}

std::optional<LinkedTransaction> transaction_in(std::string_view key, std::string_view value) {
  if (value.empty()) return std::nullopt;
  const OwnedBytes record_key = EntryKey::of(key).record_key();
  auto record = parse_transaction_record(record_key, as_bytes(value.substr(1)));
  if (!record) return std::nullopt;
  return LinkedTransaction{std::string(record->transactional_id), std::move(*record->value), value.front() != 0};
}

// Visits the transactions in no order, and without a copy of all.
template <class Visit>
void visit_transactions(const StateTable& table, Visit visit) {
  for (const StateSection* const section : table.sections(FollowedTopic::transactions)) {
    for (const auto& [key, entry] : section->entries()) {
      if (const auto one = transaction_in(key, entry.value)) visit(*one);
    }
  }
}

template <class Visit>
void visit_pending(const StateTable& table, Visit visit) {
  for (const StateSection* const section : table.sections(FollowedTopic::groups)) {
    for (const auto& [producer, key] : section->pending())
      visit(PendingValue::of(section->entries().find(key)->second.value));
  }
}

template <class Value>
void add_members(const StateSection& section, std::string_view group, std::vector<LinkedMember>& members) {
  const auto add = [&](const auto& member, std::string_view id) {
    members.push_back(
        {std::string(group), std::string(member.client_id), std::string(member.client_host), std::string(id)});
  };
  for (const auto& [key, entry] : section.entries_of(group, Value::kApiKey)) {
    const auto value = decode_value<Value>(as_bytes(entry.value));
    if (!value) continue;
    if constexpr (std::is_same_v<Value, wire::GroupMetadataValue>) {
      for (const auto& member : (*value)->members) add(member, member.member_id);
    } else {
      wire::Reader rest(as_bytes(EntryKey::of(key).rest));
      add(**value, rest.read_text(rest.read_uint16()));
    }
  }
}

void add_all_members(const StateSection& section, std::string_view id, std::vector<LinkedMember>& found) {
  add_members<wire::GroupMetadataValue>(section, id, found);
  add_members<wire::ConsumerGroupMemberMetadataValue>(section, id, found);
  add_members<wire::ShareGroupMemberMetadataValue>(section, id, found);
  add_members<wire::StreamsGroupMemberMetadataValue>(section, id, found);
  for (const auto& [key, entry] : section.entries_of(id, EntryKey::kRejoiningMember)) {
    const std::size_t host_end = entry.value.find('\0');
    found.push_back({std::string(id), entry.value.substr(host_end + 1), entry.value.substr(0, host_end),
                     std::string(EntryKey::of(key).rest)});
  }
}

std::vector<LinkedPendingOffsets> pending_offsets_of(const StateSection& section, std::string_view group) {
  std::multimap<std::int64_t, const StateSection::Entries::value_type*> in_order;
  for (const auto& one : section.entries_of(group, EntryKey::kPendingOffset)) in_order.emplace(one.second.order, &one);
  std::vector<LinkedPendingOffsets> pending;
  for (const auto& [order, one] : in_order) {
    const PendingValue value = PendingValue::of(one->second.value);
    if (value.offset.empty()) continue;
    const ProducerIdAndEpoch producer{ProducerId{value.producer_id}, value.producer_epoch};
    if (pending.empty() || pending.back().producer != producer) pending.push_back({producer, {}});
    pending.back().offsets.push_back({EntryKey::of(one->first).committed().record_key(), owned_bytes_of(value.offset)});
  }
  return pending;
}

OwnedBytes with_commit_time(std::string_view offset, std::int64_t time_ms) {
  auto value = decode_value<wire::OffsetCommitValue>(as_bytes(offset));
  if (!value) return owned_bytes_of(offset);
  (*value)->commit_timestamp = time_ms;
  return encode_value(wire::OffsetCommitValue::kVersions.max, **value);
}

}  // namespace

bool LinkedState::has_exact_groups() const { return !table_.described_ms(FollowedTopic::groups); }
bool LinkedState::has_exact_transactions() const { return !table_.described_ms(FollowedTopic::transactions); }
std::size_t LinkedState::group_count() const { return name_count_in(table_, FollowedTopic::groups); }
std::size_t LinkedState::transaction_count() const { return name_count_in(table_, FollowedTopic::transactions); }

std::vector<std::string> LinkedState::group_ids() const {
  std::set<std::string_view> ids;
  for (const StateSection* const section : table_.sections(FollowedTopic::groups)) {
    for (const std::string_view id : section->names()) ids.insert(id);
  }
  return {ids.begin(), ids.end()};
}

LinkedGroup LinkedState::group(std::string_view id) const {
  LinkedGroup found;
  const StateSection* const section = section_with(table_, id);
  if (section == nullptr) return found;
  const std::string_view group_type = section->group_type(id);
  const auto described_ms = table_.described_ms(FollowedTopic::groups);
  for (const GroupRecordType& type : group_record_types()) {
    const bool is_offset = type.key->api_key == EntryKey::kOffset;
    if (!is_offset && type.group_type != group_type) continue;
    for (const auto& [key, entry] : section->entries_of(id, type.key->api_key)) {
      if (entry.value.empty()) continue;
      OwnedBytes value =
          is_offset && described_ms ? with_commit_time(entry.value, *described_ms) : owned_bytes_of(entry.value);
      (is_offset ? found.offsets : found.records).push_back({EntryKey::of(key).record_key(), std::move(value)});
    }
  }
  found.pending = pending_offsets_of(*section, id);
  found.has_other_offsets = !section->entries_of(id, EntryKey::kOtherOffset).empty();
  std::vector<LinkedMember> members;
  add_all_members(*section, id, members);
  found.has_members = !members.empty();
  return found;
}

std::vector<LinkedMember> LinkedState::members() const {
  std::vector<LinkedMember> found;
  for (const StateSection* const section : table_.sections(FollowedTopic::groups)) {
    for (const std::string_view id : section->names()) {
      add_all_members(*section, id, found);
    }
  }
  std::ranges::sort(found, {}, &LinkedMember::group);
  return found;
}

std::map<std::string, std::size_t> LinkedState::offset_hashes() const {
  std::map<std::string, std::size_t> hashes;
  for (const StateSection* const section : table_.sections(FollowedTopic::groups)) {
    for (const std::string_view id : section->names()) {
      std::vector<LinkedMember> members;
      add_all_members(*section, id, members);
      for (const auto& [key, entry] : section->entries_of(id, EntryKey::kOffset))
        if (members.empty()) hashes[std::string(id)] += std::hash<std::string>()(entry.value);
    }
  }
  return hashes;
}

std::vector<LinkedSharePartition> LinkedState::share_partitions() const {
  std::vector<LinkedSharePartition> found;
  for (const auto& [key, entry] : newest_entries(table_, FollowedTopic::shares)) {
    auto record = parse_share_state_record(EntryKey::of(key).record_key(), as_bytes(entry->value));
    if (record && record->value) found.push_back({std::move(record->key), std::move(*record->value)});
  }
  std::ranges::sort(found, {}, &LinkedSharePartition::key);
  return found;
}

std::vector<LinkedTransaction> LinkedState::transactions() const {
  bool lacks_offsets = !has_exact_groups();
  std::set<std::int64_t> with_other_offsets;
  visit_pending(table_, [&](const PendingValue& pending) {
    if (pending.offset.empty()) with_other_offsets.insert(pending.producer_id);
    lacks_offsets |= is_producer_alias(pending.producer_id);  // It may be that of any producer.
  });
  const auto is_of_offsets = [](const TopicPartition& one) { return one.topic == kOffsetsTopic.name; };
  const auto described_ms = table_.described_ms(FollowedTopic::transactions);
  std::vector<LinkedTransaction> found;
  for (const auto& [key, entry] : newest_entries(table_, FollowedTopic::transactions)) {
    auto one = transaction_in(key, entry->value);
    if (!one) continue;
    TransactionMetadata& metadata = one->metadata;
    if (described_ms) metadata.last_update_ms = std::max(*described_ms, metadata.start_ms);
    if (std::ranges::any_of(metadata.partitions, is_of_offsets))
      one->is_incomplete |= lacks_offsets || with_other_offsets.contains(metadata.producer.id.value);
    found.push_back(std::move(*one));
  }
  std::ranges::sort(found, {}, &LinkedTransaction::id);
  return found;
}

std::size_t LinkedState::open_transaction_count() const {
  std::size_t count = 0;
  visit_transactions(table_, [&](const LinkedTransaction& one) {
    if (one.metadata.state == TransactionState::ongoing || one.metadata.is_prepared()) ++count;
  });
  return count;
}

bool LinkedState::has_prepared_commit() const {
  bool has_one = false;
  visit_transactions(
      table_, [&](const LinkedTransaction& one) { has_one |= one.metadata.state == TransactionState::prepare_commit; });
  return has_one;
}

std::string LinkedState::transactional_id_of(std::int64_t producer_id) const {
  const std::string wanted = big_endian_text(producer_id);
  for (const StateSection* const section : table_.sections(FollowedTopic::transactions)) {
    for (const auto& [key, entry] : section->entries()) {
      if (entry.value.find(wanted) == std::string::npos) continue;  // Saves the decoding.
      const auto one = transaction_in(key, entry.value);
      if (one && one->metadata.producer.id.value == producer_id) return one->id;
    }
  }
  return {};
}

std::int64_t LinkedState::highest_producer_id(std::int64_t below) const {
  std::int64_t highest = -1;
  const auto include = [&](std::int64_t id) { highest = id < below ? std::max(highest, id) : highest; };
  visit_pending(table_, [&](const PendingValue& pending) { include(pending.producer_id); });
  visit_transactions(table_, [&](const LinkedTransaction& one) {
    for (const ProducerId id :
         {one.metadata.producer.id, one.metadata.previous_producer_id, one.metadata.next_producer_id})
      include(id.value);
  });
  return highest;
}

}  // namespace muir::server
