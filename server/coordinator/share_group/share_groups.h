#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <map>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "server/coordinator/group/group_cluster.h"
#include "server/coordinator/group/group_machine.h"
#include "server/coordinator/group/group_timers.h"
#include "server/coordinator/share_group/share_commands.h"
#include "server/coordinator/share_group/state_changes.h"

namespace muir::server {

class ShareGroupView;

// The share groups of one partition of __consumer_offsets (KIP-932): their members and assignments.  Members share
// partitions, so a member gets its new assignment at once, without a revocation.  Owner: GroupMachine.
class ShareGroups final : public GroupKind {
 public:
  static constexpr GroupType kType = GroupType::share;

  struct Entry {
    ShareGroup group;
    // The offset of the metadata with which the group was found to need neither a new epoch nor an initialization.
    std::optional<Offset> settled_at;
  };

  // Both arguments outlive this object.
  ShareGroups(GroupMachine& machine, const GroupCluster& cluster);

  // --- commands.  Their results are valid once the records are committed.  The caller sends the commands in a result
  // to the share coordinators, and then passes them with their results to end_change().
  ShareHeartbeatResult heartbeat(const ShareHeartbeatCommand& command, Moment now, Effects& effects);
  // Creates the group if it does not exist.  Fails with NON_EMPTY_GROUP.
  ShareStateChange alter_offsets(std::string_view group_id, const ShareStartOffsets& offsets, Moment now,
                                 Effects& effects);
  // Skips topics without a state.  `topics` is null for all topics.  Fails with NON_EMPTY_GROUP.
  ShareStateChange delete_offsets(std::string_view group_id, const std::set<Uuid>* topics, Moment now,
                                  Effects& effects);
  void end_change(std::string_view group_id, const std::vector<ShareStateCommand>& commands, Effects& effects);
  // Removes deleted topics from the group's records.
  void forget_topics(std::string_view group_id, const std::set<Uuid>& topics, Effects& effects) const;

  // --- queries
  ShareGroupDescription describe(std::string_view group_id) const;
  const ShareGroup* find(std::string_view group_id) const;
  const std::map<std::string, Entry, std::less<>>& all() const { return groups_; }
  std::vector<std::string> groups_with_state_of(const std::set<Uuid>& topics) const;

  // --- GroupKind.  A share group has no committed offsets, and never expires.
  bool has(std::string_view group_id) const override { return groups_.contains(group_id); }
  void list(std::string_view prefix, std::vector<GroupListing>& listings) const override;
  bool reads(std::int16_t record_type) const override;
  bool replay(const ReplayedRecord& record, bool is_live) override;
  void loaded(Moment now, Effects& effects) override;
  void imported(std::string_view group_id, Moment now) override;
  void unloaded(Effects& effects) override;
  std::optional<Instant> next_deadline() const override { return sessions_.next(); }
  void tick(Moment now, Effects& effects) override;
  std::size_t unlogged_bytes(std::string_view group_id) const override { return sessions_.bytes_of(group_id); }
  wire::ErrorCode validate_commit(const CommitCommand&) const override { return wire::ErrorCode::GROUP_ID_NOT_FOUND; }
  wire::ErrorCode validate_fetch(const OffsetFetchCommand&) const override { return wire::ErrorCode::NONE; }
  wire::ErrorCode validate_offset_delete(std::string_view) const override {
    return wire::ErrorCode::GROUP_ID_NOT_FOUND;
  }
  bool is_subscribed_to(std::string_view group_id, std::string_view topic) const override {
    return find(group_id)->subscribers.contains(topic);
  }
  bool is_empty(std::string_view group_id) const override { return find(group_id)->members.empty(); }
  bool can_expire(std::string_view) const override { return false; }
  void add_tombstones(std::string_view group_id, Effects& effects) const override;

 private:
  // The result of comparing a group with the cluster's metadata.
  struct Refresh {
    std::int32_t group_epoch = 0;
    SharedPartitions uninitialized;
  };

  const ShareGroup* find_or_new(std::string_view group_id) const;
  ApiError not_found(std::string_view group_id, std::string_view what) const;
  ApiError validate(const ShareGroup* group, const ShareHeartbeatCommand& command) const;
  Refresh refresh(std::string_view group_id, const ShareGroup& group, const ShareGroupView& view, bool has_new_topics,
                  Effects& effects);
  void remove_member(std::string_view group_id, const ShareGroup& group, std::string_view member_id,
                     Effects& effects) const;

  GroupMachine& machine_;
  const GroupCluster& cluster_;
  const std::size_t members_max_;
  const ShareGroup new_group_;  // Stands for a group whose first record is not yet replayed.
  std::map<std::string, Entry, std::less<>> groups_;
  GroupTimers sessions_;
  StateChanges changes_;
};

}  // namespace muir::server
