#pragma once

#include <functional>
#include <string_view>

#include "server/broker/links/import/import_messages.h"
#include "server/coordinator/group/group_machine.h"
#include "server/coordinator/share_state/share_state_machine.h"
#include "server/coordinator/transaction/transaction_machine.h"

// The commands of an import on the machines of live coordinators.  Pure.  A repeated import removes nothing that the
// first one wrote, so a delayed call may fail at any record after another one has succeeded.
namespace muir::server {

bool has_members(const GroupMachine& machine, std::string_view group_id);

using TopicTest = std::function<bool(std::string_view topic)>;

// Replaces the group, except for its offsets in topics that are no copies, and returns true.  The caller then writes
// the pending offsets.  With `spares_members`, a group that has members here stays, and only gets the offsets that it
// lacks.
bool import_group(GroupMachine& machine, const ImportEntry& entry, bool spares_members, const TopicTest& is_copy,
                  Effects& effects);

// Removes a group with its members, offsets and pending offsets.  One that has offsets in other topics loses only those
// in copies.  With `needs_offsets`, a group without any stays.
void wipe_group(GroupMachine& machine, std::string_view group_id, const TopicTest& is_copy, bool needs_offsets,
                Effects& effects);

// Replaces the share states of a group.
void import_share_states(const ShareStateMachine& machine, const ImportEntry& entry, Effects& effects);

// Adds a transactional id unless it exists: its transaction may have ended since an earlier import.  Returns false if
// the id belongs to another producer here, or if the entry has no valid record.  With `replaces_idle`, an idle id is a
// remainder of a former link.
bool import_transaction(TransactionMachine& machine, const ImportEntry& entry, bool is_failover, Effects& effects,
                        bool replaces_idle = false);
// Returns whether the id has no transaction in progress.
bool is_idle(const TransactionMetadata& metadata);

// Removes a transactional id, and returns true.  If it has a transaction, this ends it instead, with markers only in
// the topics that are no copies.
bool wipe_transaction(const TransactionMachine& machine, std::string_view transactional_id,
                      const std::function<bool(const TopicPartition&)>& is_copy, Moment now, Effects& effects);

// Moves the offsets of a group that lie beyond `ends` back to those.
void cut_offsets(GroupMachine& machine, const std::string& group_id, const std::map<TopicPartition, std::int64_t>& ends,
                 Effects& effects);

}  // namespace muir::server
