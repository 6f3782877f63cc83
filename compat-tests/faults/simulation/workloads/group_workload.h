#pragma once

#include <map>
#include <optional>
#include <string>
#include <thread>
#include <vector>

#include "compat-tests/faults/simulation/workloads/group_member.h"

namespace muir::simulation {

// The part of a description that groups of all types have.
struct GroupSnapshot {
  std::string state;
  std::map<std::string, GroupAssignment> members;
};

// Runs the instances of an application, whose members join, stall, leave and crash.  Each has a thread from run() to
// the end of verify(), so the group has to converge with the members that have seen the faults.
class GroupWorkload : public Workload {
 public:
  GroupWorkload(const WorkloadContext& context, Random random, const std::string& group_id);

  void run() final;

 protected:
  virtual GroupMemberPtr new_member(const MemberStart& start) = 0;
  // Returns nothing after an error.
  virtual std::optional<GroupSnapshot> describe() = 0;
  // Called a few times per second during the faults.
  virtual void work() = 0;

  Random& random() { return cluster_.random(); }
  // Sets the time-outs of the group type `type`.
  void configure_sessions(Settings& nodes, std::string_view type);
  void add_topic(const std::string& name, std::int32_t partitions);
  // Commits an offset as a tool.  A group with an offset does not expire, so its epochs only rise.
  void commit_first_offset();
  // Checks that no partition has two owners.
  void check_exclusive(const GroupSnapshot& snapshot) const;

  // The steps of verify(), in their order.
  void await_stable_group();
  void verify_offsets();
  void stop_members();
  void verify_deletion();

  ObservedGroup group_;
  ClusterClient cluster_;
  GroupClient tool_;

 private:
  void run_instance(int instance, Random random);
  void run_member(GroupMember& member, Random& random) const;
  std::string why_unstable();
  void await_listing(bool is_expected);

  std::vector<GroupMemberPtr> members_;  // By instance.  Null between two starts.
  std::vector<std::thread> threads_;
  bool is_closing_ = false;
};

}  // namespace muir::simulation
