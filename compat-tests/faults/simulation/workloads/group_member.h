#pragma once

#include <map>
#include <memory>
#include <optional>
#include <string>

#include "compat-tests/faults/simulation/workloads/group_client.h"
#include "compat-tests/faults/simulation/workloads/write_history.h"

namespace muir::simulation {

// The observations of the members of one group.  Owner: GroupWorkload.
struct ObservedGroup {
  const WorkloadContext& context;
  std::string id;
  std::map<std::string, Uuid> topic_ids;
  GroupAssignment partitions;  // All that the group has to assign.
  Duration session_timeout{};
  bool changes_protocol = false;  // Its epochs can then begin again.
  WriteHistory commits;
  std::map<GroupPartition, std::map<std::int32_t, std::string>> owners;  // By generation or member epoch.

  // Converts the list of a heartbeat response, which has topic ids.
  template <class Topics>
  GroupAssignment with_names(const Topics& topics) const {
    GroupAssignment assignment;
    for (const auto& topic : topics) {
      for (const std::int32_t index : topic.partitions) assignment.emplace(name_of(topic.topic_id), index);
    }
    return assignment;
  }
  const std::string& name_of(const Uuid& topic_id) const;

  // Checks offsets that must reflect the commits that were acknowledged before `time`.
  void check_offsets(const GroupOffsets& offsets, std::int64_t time = WriteHistory::kEndOfTime);
};

// Describes one start of an instance of the application.
struct MemberStart {
  ObservedGroup& group;
  int instance = 0;
  std::string name;  // Unique.
  std::optional<std::string> instance_id;
  Random random;
};

// A member of a group of any type, from the start of its process to the end.  Owner: its thread.
class GroupMember {
 public:
  explicit GroupMember(const MemberStart& start);
  virtual ~GroupMember() = default;

  // Joins or sends a heartbeat, and does some work.
  virtual void poll() = 0;
  // A static member keeps its partitions unless it leaves permanently.
  virtual void leave(bool is_permanent) = 0;
  // Returns whether the member has what a stable group describes.
  virtual bool agrees_with(const GroupAssignment& described) const { return described == owned_; }

  const std::string& id() const { return id_; }
  const GroupAssignment& owned() const { return owned_; }

 protected:
  Random& random() { return cluster_.random(); }
  const std::string& owner_name() const { return instance_id_ ? *instance_id_ : id_; }
  std::int32_t leave_epoch(bool is_permanent) const { return instance_id_ && !is_permanent ? -2 : -1; }

  // Judges a heartbeat with a member epoch.  A member that is rejected loses its partitions and its epoch.
  bool judge_heartbeat(std::string_view request, ErrorCode error);
  // Takes exclusive partitions in the current epoch, and checks that they have no other owner in it.
  void claim(GroupAssignment assignment);
  // Gives up the partitions that are no longer assigned.  A slow member often does not.
  void release_revoked();
  // Sometimes commits an offset, and checks the offsets of the group.
  void commit_sometimes(int version_min);

  ObservedGroup& group_;
  ClusterClient cluster_;
  GroupClient coordinator_;
  const std::optional<std::string> instance_id_;
  std::string id_;
  std::int32_t epoch_ = 0;  // Or the generation.
  GroupAssignment owned_;
  bool has_lost_heartbeat_ = false;  // One had no known outcome, and may be executed at any time.

 private:
  bool is_superseded(const GroupPartition& partition) const;

  GroupAssignment assigned_;
  const bool is_slow_;
};

using GroupMemberPtr = std::unique_ptr<GroupMember>;

}  // namespace muir::simulation
