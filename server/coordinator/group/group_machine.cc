#include "server/coordinator/group/group_machine.h"

#include <algorithm>
#include <array>

#include "wire/codec/valid_text.h"

namespace muir::server {

namespace {

// Replaces text that is not valid UTF-8.  Muir 0.1 stored names as clients had sent them, but requests are now decoded
// as in Java.
bool make_valid(GroupMetadataRecord& record, wire::ReplacedTexts& replaced) {
  return replace_invalid_text(record.group, replaced) &&
         (!record.value || replace_invalid_text(*record.value, replaced));
}

bool make_valid(OffsetCommitRecord& record, wire::ReplacedTexts& replaced) {
  return replace_invalid_text(record.group, replaced) && replace_invalid_text(record.topic, replaced) &&
         (!record.value || replace_invalid_text(*record.value, replaced));
}

std::optional<Instant> earlier(std::optional<Instant> a, std::optional<Instant> b) {
  if (!a || !b) return a ? a : b;
  return std::min(*a, *b);
}

}  // namespace

std::string_view name_of(GroupType type) {
  constexpr std::array<std::string_view, 4> kNames{"classic", "consumer", "share", "streams"};
  return kNames.at(static_cast<std::size_t>(type));
}

std::optional<GroupType> GroupMachine::type_of(std::string_view group_id) const {
  for (const auto& [type, kind] : kinds_) {
    if (kind->has(group_id)) return type;
  }
  return groups_.find(group_id) != nullptr ? std::optional(GroupType::classic) : std::nullopt;
}

GroupKind* GroupMachine::kind_of(std::string_view group_id) const {
  for (const auto& [type, kind] : kinds_) {
    if (kind->has(group_id)) return kind.get();
  }
  return nullptr;
}

bool GroupMachine::replay(const ReplayedRecord& record, bool is_live) {
  end_offset_ = record.offset + 1;
  auto parsed = parse_group_record(record.key, record.value);
  if (!parsed) return false;
  wire::ReplacedTexts replaced;
  if (auto* group = std::get_if<GroupMetadataRecord>(&*parsed)) {
    if (!make_valid(*group, replaced)) return false;
    groups_.replay(*group, is_live);
  } else if (auto* commit = std::get_if<OffsetCommitRecord>(&*parsed)) {
    if (!make_valid(*commit, replaced)) return false;
    // A client that commits without joining also has a group, a simple one.
    if (commit->value && kind_of(commit->group) == nullptr)
      groups_.get_or_create(commit->group, {{}, now_ms_}).set_stored();
    offsets_.replay(*commit, record.offset, record.producer_id);
    if (record.producer_id != kNoProducerId) transaction_groups_.try_emplace(record.producer_id, commit->group);
  } else {
    for (const auto& [type, kind] : kinds_) {
      if (kind->reads(std::get<OtherGroupRecord>(*parsed).type)) return kind->replay(record, is_live);
    }
  }
  return true;
}

void GroupMachine::replay_end_of_transaction(ProducerId producer, bool is_commit) {
  offsets_.end_of_transaction(producer, is_commit);
  transaction_groups_.erase(producer);
}

std::string_view GroupMachine::group_of_transaction(ProducerId producer) const {
  const auto found = transaction_groups_.find(producer);
  return found == transaction_groups_.end() ? std::string_view() : found->second;
}

void GroupMachine::loaded(Moment now, Effects& effects) {
  now_ms_ = now.wall_ms;
  next_expiry_ = now.instant + settings_.retention_check_interval;
  deleted_topics_.loaded(offsets_, now.instant);
  groups_.loaded(now, effects);
  for (const auto& [type, kind] : kinds_) kind->loaded(now, effects);
}

void GroupMachine::imported(std::string_view group_id, Moment now) {
  for (const auto& [type, kind] : kinds_) {
    if (kind->has(group_id)) kind->imported(group_id, now);
  }
  ClassicGroup* const group = groups_.find(group_id);
  if (group == nullptr) return;
  for (auto& [id, member] : group->members()) {
    if (!member.awaiting_join) groups_.restart_session(*group, member, now);
  }
}

void GroupMachine::unloaded(Effects& effects) {
  groups_.unloaded(effects);
  for (const auto& [type, kind] : kinds_) kind->unloaded(effects);
  offsets_ = CommittedOffsets();
  transaction_groups_.clear();
  deleted_topics_ = DeletedTopics();
  next_expiry_.reset();
}

std::optional<Instant> GroupMachine::next_deadline() const {
  auto next = earlier(earlier(groups_.timers().next(), next_expiry_), deleted_topics_.next_deadline());
  for (const auto& [type, kind] : kinds_) next = earlier(next, kind->next_deadline());
  return next;
}

void GroupMachine::tick(Moment now, Effects& effects) {
  now_ms_ = now.wall_ms;
  if (const auto due = groups_.timers().take_due(now.instant)) return groups_.expire(*due, now, effects);
  for (const auto& [type, kind] : kinds_) {
    const auto deadline = kind->next_deadline();
    if (deadline && *deadline <= now.instant) return kind->tick(now, effects);
  }
  if (const auto removal = deleted_topics_.next_deadline(); removal && *removal <= now.instant) {
    return deleted_topics_.remove_stale(offsets_, now.instant, effects);
  }
  if (!next_expiry_ || *next_expiry_ > now.instant) return;
  next_expiry_ = now.instant + settings_.retention_check_interval;
  remove_expired(now, effects);
}

std::size_t GroupMachine::unlogged_bytes(std::string_view group_id) const {
  std::size_t bytes = groups_.timers().bytes_of(group_id);
  if (const ClassicGroup* const group = groups_.find(group_id)) bytes += group->memory_bytes();
  for (const auto& [type, kind] : kinds_) bytes += kind->unlogged_bytes(group_id);
  return bytes;
}

}  // namespace muir::server
