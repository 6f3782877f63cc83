#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "server/coordinator/group/classic_member.h"
#include "server/coordinator/machine/effects.h"
#include "wire/codec/error_code.h"

namespace muir::server {

enum class ClassicState { empty, preparing_rebalance, completing_rebalance, stable };

// Returns the state as DescribeGroups spells it, for example `PreparingRebalance`.
std::string_view name_of(ClassicState state);

// These two return estimates of the memory of a member: its protocols, and the rest without its id and assignment.
std::size_t bytes_of_protocols(std::string_view protocol_type, const std::vector<MemberProtocol>& protocols);
template <class Member>
std::size_t bytes_of_identity(const Member& member) {
  const std::size_t instance_bytes = member.group_instance_id ? member.group_instance_id->size() : 0;
  return 2 * (sizeof(ClassicMember) + instance_bytes + member.protocol_type.size()) + member.client_id.size();
}

// One group of the classic protocol: its members, their assignments, and the phase of its rebalance.
//
//   empty -> preparing_rebalance (members join) -> completing_rebalance (the leader assigns) -> stable -> preparing ...
//
// Holds only the rules of a single group.  ClassicGroups manages its time-outs and records, and owns it.
class ClassicGroup {
 public:
  using Members = std::map<std::string, ClassicMember, std::less<>>;

  // Creates an empty group that no member has joined yet.
  ClassicGroup(std::string group_id, std::int64_t now_ms) : group_id_(std::move(group_id)), state_since_ms_(now_ms) {}

  // The contents of a GroupMetadata record.
  struct Stored {
    std::int32_t generation = 0;
    std::optional<std::string> protocol_type, protocol_name, leader;
    std::optional<std::int64_t> state_since_ms;
    std::vector<ClassicMember> members;  // Each has one protocol: the chosen one.
  };
  static ClassicGroup restore(std::string group_id, Stored stored);

  const std::string& group_id() const { return group_id_; }
  ClassicState state() const { return state_; }
  ClassicState previous_state() const { return previous_state_; }
  bool is(ClassicState state) const { return state_ == state; }
  std::int32_t generation_id() const { return generation_id_; }
  const std::optional<std::string>& protocol_type() const { return protocol_type_; }
  const std::optional<std::string>& protocol_name() const { return protocol_name_; }
  const std::optional<std::string>& leader() const { return leader_; }
  const std::optional<std::int64_t>& state_since_ms() const { return state_since_ms_; }
  const Members& members() const { return members_; }
  Members& members() { return members_; }
  const std::optional<std::set<std::string, std::less<>>>& subscribed_topics() const { return subscribed_topics_; }

  bool is_leader(std::string_view member_id) const { return leader_ && *leader_ == member_id; }
  ClassicMember* find(std::string_view member_id);
  bool has(std::string_view member_id) const { return members_.contains(member_id); }
  const std::string* static_member(std::string_view instance_id) const;
  bool uses_consumer_protocol() const { return protocol_type_ == "consumer"; }

  // Returns NONE, UNKNOWN_MEMBER_ID or FENCED_INSTANCE_ID.  The checks are in Kafka's order.
  wire::ErrorCode validate_member(std::string_view member_id, std::optional<std::string_view> instance_id) const;

  // Returns whether a member with these protocols can join: its type is the group's, and all members offer one of them.
  bool supports(std::string_view protocol_type, const std::vector<MemberProtocol>& protocols) const;

  // Returns the strategy that most members prefer among those that all members offer.
  std::string select_protocol() const;

  // --- changes
  void add(ClassicMember member);
  void remove(std::string_view member_id);
  // Changes a member that joins again.  If an earlier JoinGroup of it still waits, that one gets REBALANCE_IN_PROGRESS;
  // Kafka sends it no response.
  void update(ClassicMember& member, std::vector<MemberProtocol> protocols, Milliseconds rebalance_timeout,
              Milliseconds session_timeout, JoinReply reply, Effects& effects);
  // Gives a static member a new id.  Requests that wait under the old id get FENCED_INSTANCE_ID.
  ClassicMember& replace_static_member(const std::string& instance_id, const std::string& old_id,
                                       const std::string& new_id, Effects& effects);
  void transition_to(ClassicState state, std::int64_t now_ms);
  // Begins a generation of the current members.  Without members the group becomes empty.
  void init_next_generation(std::int64_t now_ms);
  // Ensures that a member with a waiting JoinGroup leads.  Returns false if the group has no such member, or no leader.
  bool elect_joined_leader();
  void set_pending(const std::string& member_id) { pending_join_.insert(member_id); }
  bool is_pending(std::string_view member_id) const { return pending_join_.contains(member_id); }

  // --- waiting requests
  bool all_have_joined() const { return members_.size() == awaiting_join_ && pending_join_.empty(); }
  std::size_t awaiting_join() const { return awaiting_join_; }
  bool answer_join(ClassicMember& member, JoinResult result, Effects& effects);
  bool answer_sync(ClassicMember& member, SyncResult result, Effects& effects);
  std::set<std::string, std::less<>> pending_sync;  // Members of the new generation that have not synced.

  // --- the first rebalance of an empty group waits for more members
  struct InitialDelay {
    Milliseconds delay, remaining;
  };
  std::optional<InitialDelay> initial_delay;
  bool new_member_added = false;

  Milliseconds rebalance_timeout() const;  // The longest one of all members.
  bool can_rebalance() const { return !is(ClassicState::preparing_rebalance); }
  // Returns whether the log has a record of the group, or an offset that it committed.
  bool is_stored() const { return is_stored_; }
  void set_stored() { is_stored_ = true; }
  bool is_simple() const { return !protocol_type_ && is(ClassicState::empty) && pending_join_.empty(); }

  // Returns the result of a JoinGroup for the current generation.  The leader's contains all members.
  JoinResult current_generation(const std::string& member_id, bool with_members) const;

  // Returns the group as a GroupMetadata record, with these assignments instead of the members' own.
  using Assignments = std::map<std::string, SharedBytes, std::less<>>;
  CoordinatorRecord to_record(const Assignments& assignments) const;
  Assignments assignments() const;

  bool is_subscribed_to(std::string_view topic) const {
    return subscribed_topics_ ? subscribed_topics_->contains(topic) : uses_consumer_protocol();
  }

  // Returns an estimate of its memory, without the ids and assignments of its members.
  std::size_t memory_bytes() const;

 private:
  void count_protocols(const ClassicMember& member, int by);
  void compute_subscribed_topics();

  std::string group_id_;
  ClassicState state_ = ClassicState::empty;
  ClassicState previous_state_ = ClassicState::stable;
  std::optional<std::int64_t> state_since_ms_;
  std::optional<std::string> protocol_type_, protocol_name_, leader_;
  std::int32_t generation_id_ = 0;
  Members members_;
  std::map<std::string, std::string, std::less<>> static_members_;  // Instance id -> member id.
  std::set<std::string, std::less<>> pending_join_;  // Ids that were assigned but not used yet (KIP-394).
  std::size_t awaiting_join_ = 0;
  std::size_t member_bytes_ = 0;
  std::size_t subscribed_bytes_ = 0;
  bool is_stored_ = false;
  std::map<std::string, std::size_t, std::less<>> offered_;  // Strategy -> number of members that offer it.
  std::optional<std::set<std::string, std::less<>>> subscribed_topics_;
};

}  // namespace muir::server
