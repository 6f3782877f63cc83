#pragma once

#include <cstdint>
#include <string_view>

#include "server/coordinator/streams_group/group.h"
#include "wire/schema/streams_group_heartbeat_request.h"

namespace muir::server::streams {

// The tasks that a member says it has.  A heartbeat leaves them out if they have not changed.
class OwnedTasks {
 public:
  explicit OwnedTasks(const wire::StreamsGroupHeartbeatRequest& request) : request_(request) {}

  bool are_reported() const { return request_.active_tasks && request_.standby_tasks && request_.warmup_tasks; }
  bool are_all_in(const Tasks& tasks) const { return are_reported() && !has_one(tasks, false); }
  bool may_include_one_of(const Tasks& tasks) const { return !are_reported() || has_one(tasks, true); }

  // The tasks are reported.
  const std::vector<wire::StreamsGroupHeartbeatRequest::TaskIds>& in_role(Role role) const;

 private:
  bool has_one(const Tasks& tasks, bool is_inside) const;

  const wire::StreamsGroupHeartbeatRequest& request_;
};

// Moves one member towards its target assignment.  It first revokes what it has to give up.  It then gets the target's
// epoch, and each new task as soon as that is free: no task is active twice, and no process has a task twice.
struct Reconciliation {
  const Members& members;
  std::string_view process_id;
  const OwnedTasks& owned;
  const Tasks& target;
  std::int32_t target_epoch = 0;

  // Returns `current` if the member has to wait.
  CurrentAssignment next_step(const CurrentAssignment& current) const;
};

}  // namespace muir::server::streams
