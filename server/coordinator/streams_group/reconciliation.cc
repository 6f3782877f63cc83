#include "server/coordinator/streams_group/reconciliation.h"

#include <algorithm>
#include <utility>

namespace muir::server::streams {
namespace {

bool has_in_any_role(const Tasks& tasks, const TaskId& id) {
  return std::ranges::any_of(kRoles, [&](Role role) { return tasks.contains({role, id}); });
}

// The member's own assigned tasks are no obstacle: they change their role in place.
bool is_free(const Reconciliation& step, const TaskInRole& wanted, const Tasks& assigned) {
  if (wanted.role == Role::active && step.members.is_held(wanted)) return false;
  return std::ranges::none_of(kRoles, [&](Role role) {
    const TaskInRole held{role, wanted.id};
    return step.members.holders_in_process(held, step.process_id) > assigned.count(held);
  });
}

}  // namespace

const std::vector<wire::StreamsGroupHeartbeatRequest::TaskIds>& OwnedTasks::in_role(Role role) const {
  if (role == Role::active) return *request_.active_tasks;
  return role == Role::standby ? *request_.standby_tasks : *request_.warmup_tasks;
}

bool OwnedTasks::has_one(const Tasks& tasks, bool is_inside) const {
  for (const Role role : kRoles) {
    for (const auto& owned : in_role(role)) {
      TaskInRole task{role, {std::string(owned.subtopology_id), 0}};
      for (const std::int32_t partition : owned.partitions) {
        task.id.partition = partition;
        if (tasks.contains(task) == is_inside) return true;
      }
    }
  }
  return false;
}

CurrentAssignment Reconciliation::next_step(const CurrentAssignment& current) const {
  const bool was_revoking = current.state == MemberState::unrevoked_tasks;
  if (was_revoking && owned.may_include_one_of(current.revoking)) return current;

  CurrentAssignment next{target_epoch, current.epoch, MemberState::stable, {}, {}};
  Tasks granted;
  for (const auto& [task, unused] : target) {
    if (const auto kept = current.assigned.find(task); kept != current.assigned.end()) {
      next.assigned.insert(*kept);
    } else if (!is_free(*this, task, current.assigned)) {
      next.state = MemberState::unreleased_tasks;
    } else if (task.role != Role::active && has_in_any_role(current.assigned, task.id)) {
      next.assigned.emplace(task, 0);  // At once, so that the member keeps the state.
    } else {
      granted.emplace(task, task.role == Role::active ? target_epoch : 0);
    }
  }
  Tasks promoted;  // Standby and warm-up tasks that will be active on this member.
  for (const auto& [task, epoch] : current.assigned) {
    const bool is_replica = task.role != Role::active;
    if (target.contains(task) || (is_replica && has_in_any_role(next.assigned, task.id))) continue;
    (is_replica && target.contains({Role::active, task.id}) ? promoted : next.revoking).emplace(task, epoch);
  }
  if (!next.revoking.empty() && owned.may_include_one_of(next.revoking)) {
    next.state = MemberState::unrevoked_tasks;
    next.epoch = was_revoking ? current.epoch + 1 : current.epoch;
  } else {
    next.revoking.clear();
    std::erase_if(promoted, [&](const auto& task) { return granted.contains({Role::active, task.first.id}); });
    next.assigned.merge(granted);
  }
  next.assigned.merge(promoted);
  return next;
}

}  // namespace muir::server::streams
