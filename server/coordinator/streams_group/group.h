#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <string_view>

#include "server/coordinator/group/membership.h"
#include "server/coordinator/streams_group/configured_topology.h"
#include "server/coordinator/streams_group/tasks.h"
#include "wire/base/clock.h"

namespace muir::server::streams {

inline constexpr std::int32_t kFirstGroupEpoch = 1;
template <class Value>
using ById = std::map<std::string, Value, std::less<>>;

// Where a member serves interactive queries.
struct UserEndpoint {
  std::string host;
  std::uint16_t port = 0;

  bool operator==(const UserEndpoint&) const = default;
};

// The identity and the settings of a member.
struct MemberMetadata {
  std::optional<std::string> instance_id, rack_id;
  std::string client_id, client_host;
  std::int32_t rebalance_timeout_ms = -1;
  std::int32_t topology_epoch = -1;
  std::string process_id;
  std::optional<UserEndpoint> user_endpoint;
  ById<std::string> client_tags;

  bool operator==(const MemberMetadata&) const = default;
};

// The values are those of the record.
enum class MemberState : std::int8_t {
  stable = 1,
  unrevoked_tasks = 2,   // The member has to revoke tasks before it moves on.
  unreleased_tasks = 3,  // The member waits for tasks that others still have.
  unknown = 127,         // Written by a newer broker.
};

// How far a member has come on the way to its target assignment.
struct CurrentAssignment {
  std::int32_t epoch = kJoinEpoch;
  std::int32_t previous_epoch = kJoinEpoch;
  MemberState state = MemberState::stable;
  Tasks assigned, revoking;

  bool is_reconciled_to(std::int32_t target_epoch) const {
    return state == MemberState::stable && epoch == target_epoch;
  }
  bool operator==(const CurrentAssignment&) const = default;
};

struct Member {
  MemberMetadata metadata;
  CurrentAssignment current;

  bool operator==(const Member&) const = default;
};

// The group epoch, and the inputs of the assignment whose change increments it.
struct GroupMetadata {
  std::int32_t epoch = kFirstGroupEpoch;
  std::int64_t topics_hash = 0;
  std::int32_t validated_topology_epoch = -1;  // -1 unless the topics fit the topology.
  ById<std::string> assignment_configs;
  std::int32_t stored_description_epoch = -1;
  std::int32_t failed_description_epoch = -1;

  bool operator==(const GroupMetadata&) const = default;
};

// The members of a group, and which of them have each task.
class Members {
 public:
  const ById<Member>& all() const { return members_; }
  const Member* find(std::string_view member_id) const;

  // Returns the id of the static member with this instance id, or null.
  const std::string* id_of_instance(std::string_view instance_id) const;

  // Both count the tasks that are being revoked, too.
  bool is_held(const TaskInRole& task) const { return holders_.contains(task); }
  std::size_t holders_in_process(const TaskInRole& task, std::string_view process_id) const;

  // Both add the member if it is new.
  void set_metadata(const std::string& member_id, MemberMetadata metadata);
  void set_current(const std::string& member_id, CurrentAssignment current);
  void erase(const std::string& member_id);

  bool operator==(const Members&) const = default;

 private:
  void index(const std::string& member_id, const Member& member);
  void unindex(const std::string& member_id, const Member& member);

  ById<Member> members_;
  StaticMembers instances_;
  std::map<TaskInRole, std::multiset<std::size_t>> holders_;  // The hashes of their process ids, which can be long.
};

// The part of a group that is in no record.  It begins anew when the coordinator moves.
struct TransientState {
  struct Reported {
    static constexpr std::size_t kBytesPerOffset = 128;

    TaskOffsets offsets, end_offsets;
  };
  struct Topics {
    Offset image_offset = kNoOffset;  // Of the image that the two others were last compared with.
    std::int64_t hash = 0;
    std::shared_ptr<const ConfiguredTopology> configured;  // Null before the first heartbeat.
  };

  Topics topics;
  ById<Reported> reported;  // By member.
  std::optional<std::string> shutdown_requester;
  std::int32_t endpoint_epoch = 0;  // Incremented when the partitions behind an endpoint change.
  std::string creation_errors;      // Of the last attempt to create internal topics.
  Instant next_creation{};          // No new attempt is made before.

  // Returns an estimate.  `topics` counts with the record of the topology.
  std::size_t memory_bytes() const;
};

// One streams group.  Only replayed records change it, except for `transient`.
struct Group {
  GroupMetadata metadata;
  std::shared_ptr<const Topology> topology;  // Null only while the records are being replayed.
  Members members;
  std::int32_t target_epoch = kFirstGroupEpoch;
  std::int64_t target_timestamp_ms = 0;
  ById<Tasks> targets;  // By member.
  TransientState transient;

  bool is_empty() const { return members.all().empty(); }
  const Tasks& target_of(std::string_view member_id) const;

  // Returns the name of the state.  Takes time in proportion to the number of members.
  std::string_view state() const;
};

}  // namespace muir::server::streams
