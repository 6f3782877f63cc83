#pragma once

#include <cstdint>
#include <optional>
#include <string_view>
#include <vector>

#include "server/coordinator/group/group_commands.h"
#include "server/coordinator/machine/state_machine.h"

namespace muir::server {

// The groups of one type other than classic, in one partition of __consumer_offsets.  All types share one space of
// group ids and the committed offsets, which GroupMachine manages through this interface.  The commands of a protocol
// are methods of the derived class, which also has a constant `kType`.  Pure, as a StateMachine.  Owner: GroupMachine.
class GroupKind {
 public:
  virtual ~GroupKind() = default;

  virtual bool has(std::string_view group_id) const = 0;
  // Adds the groups whose ids begin with `prefix`.
  virtual void list(std::string_view prefix, std::vector<GroupListing>& listings) const = 0;

  // Returns whether replay() takes the records whose keys have this type.
  virtual bool reads(std::int16_t record_type) const = 0;

  // --- as in StateMachine
  virtual bool replay(const ReplayedRecord& record, bool is_live) = 0;
  virtual void loaded(Moment now, Effects& effects) = 0;
  virtual void imported(std::string_view group_id, Moment now) = 0;  // The group exists.
  virtual void unloaded(Effects& effects) = 0;
  virtual std::optional<Instant> next_deadline() const = 0;
  virtual void tick(Moment now, Effects& effects) = 0;
  virtual std::size_t unlogged_bytes(std::string_view group_id) const = 0;

  // --- for groups that exist
  virtual wire::ErrorCode validate_commit(const CommitCommand& command) const = 0;
  virtual wire::ErrorCode validate_fetch(const OffsetFetchCommand& command) const = 0;
  virtual wire::ErrorCode validate_offset_delete(std::string_view group_id) const = 0;
  virtual bool is_subscribed_to(std::string_view group_id, std::string_view topic) const = 0;
  virtual bool is_empty(std::string_view group_id) const = 0;

  // Returns whether the group is deleted once it has neither members nor offsets.
  virtual bool can_expire(std::string_view group_id) const = 0;

  // Adds the records that delete the group and its members, without its committed offsets.
  virtual void add_tombstones(std::string_view group_id, Effects& effects) const = 0;
};

}  // namespace muir::server
