#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "server/coordinator/consumer_group/consumer_group.h"
#include "server/coordinator/consumer_group/target_assignment.h"
#include "server/coordinator/group/group_cluster.h"
#include "server/coordinator/group/group_machine.h"

namespace muir::server::consumer {

struct ConsumerRecord;

// The consumer groups of one partition of __consumer_offsets, and the timers of their members.  The commands are in
// heartbeats.h and classic_members.h.  Owner: GroupMachine.
class ConsumerGroups final : public GroupKind {
 public:
  static constexpr GroupType kType = GroupType::consumer;

  // A member is removed when one of its timers expires.
  static constexpr auto kSessionTimer = GroupTimers::Kind::heartbeat;
  static constexpr auto kRebalanceTimer = GroupTimers::Kind::join;  // It has to revoke partitions, or send JoinGroup.
  static constexpr auto kSyncTimer = GroupTimers::Kind::sync;       // It has to send SyncGroup.

  // `machine` and `cluster` outlive this.
  ConsumerGroups(GroupMachine& machine, const GroupCluster& cluster, ClassicGroups::NewId new_id);

  // Returns null if there is no consumer group with this id.
  const ConsumerGroup* find(std::string_view group_id) const;
  const std::map<std::string, ConsumerGroup, std::less<>>& all() const { return groups_; }
  const ConsumerSettings& settings() const { return settings_; }

  // --- for commands
  // Begins a command.
  Context begin(Moment now);
  GroupMachine& machine() const { return machine_; }
  const GroupCluster& cluster() const { return cluster_; }
  std::string new_member_id() const { return new_id_().to_string(); }
  GroupTimers& timers() { return timers_; }
  void set_timer(GroupTimers::Kind kind, const ConsumerGroup& group, std::string_view member_id, Milliseconds timeout);

  // Removes distinct members.  Downgrades the group if only classic members remain.
  void remove(const Context& context, const ConsumerGroup& group,
              const std::vector<const ConsumerGroup::Entry*>& members, Effects& effects);

  // Replaces the group by a classic one of `members`, which all use that protocol.  Returns false, and adds nothing, if
  // the settings do not allow it or the records do not fit into one batch.
  bool try_downgrade(const Context& context, const ConsumerGroup& group, const std::vector<MemberView>& members,
                     bool needs_rebalance, Effects& effects);

  // Calls `reply` when the records of this command are committed, or with an error if they are not.
  void reply_after_commit(std::function<void(wire::ErrorCode)> reply, Effects& effects);

  // Returns whether the caller has to resolve the expression now.  No other caller does until end_resolving().
  bool begin_resolving(const ConsumerGroup& group, const std::string& regex);
  void end_resolving(std::string_view group_id, const std::string& regex);

  // --- GroupKind
  bool has(std::string_view group_id) const override { return groups_.contains(group_id); }
  void list(std::string_view prefix, std::vector<GroupListing>& listings) const override;
  bool reads(std::int16_t record_type) const override;
  bool replay(const ReplayedRecord& record, bool is_live) override;
  void loaded(Moment now, Effects& effects) override;
  void imported(std::string_view group_id, Moment now) override;
  void unloaded(Effects& effects) override;
  std::optional<Instant> next_deadline() const override { return timers_.next(); }
  void tick(Moment now, Effects& effects) override;
  std::size_t unlogged_bytes(std::string_view group_id) const override { return timers_.bytes_of(group_id); }
  wire::ErrorCode validate_commit(const CommitCommand& command) const override;
  wire::ErrorCode validate_fetch(const OffsetFetchCommand& command) const override;
  wire::ErrorCode validate_offset_delete(std::string_view) const override { return wire::ErrorCode::NONE; }
  bool is_subscribed_to(std::string_view group_id, std::string_view topic) const override;
  bool is_empty(std::string_view group_id) const override { return find(group_id)->members().empty(); }
  bool can_expire(std::string_view) const override { return true; }
  void add_tombstones(std::string_view group_id, Effects& effects) const override;

 private:
  // A classic group that takes the place of a consumer group as soon as its tombstone is replayed.
  struct Downgrade {
    ClassicGroup group;
    bool needs_rebalance = false;
  };

  void replay_value(ConsumerRecord& record, bool is_live);
  void replay_tombstone(const ConsumerRecord& record);
  void update_rebalance_timer(const ConsumerGroup& group, const ConsumerGroup::Entry& member);

  GroupMachine& machine_;
  const GroupCluster& cluster_;
  const ClassicGroups::NewId new_id_;
  const ConsumerSettings settings_;
  std::map<std::string, ConsumerGroup, std::less<>> groups_;
  GroupTimers timers_;

  Moment now_;                          // Of the newest command.
  std::optional<Downgrade> downgrade_;  // Set only while its records, which the log has accepted, are replayed.

  // The topics of the newest image that a command has seen.
  Offset image_offset_ = kNoOffset;
  TopicsImage topics_;
  std::uint64_t topics_version_ = 1;
  Offset names_changed_at_ = kNoOffset;  // The first image with the present names.

  // Each entry belongs to a request that is in progress.
  std::set<std::pair<std::string, std::string>> resolving_;  // Group id and expression.
  std::map<std::uint64_t, std::function<void(wire::ErrorCode)>> replies_;
  std::uint64_t next_reply_ = 0;
};

}  // namespace muir::server::consumer
