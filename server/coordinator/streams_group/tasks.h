#pragma once

#include <array>
#include <compare>
#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <vector>

namespace muir::server::streams {

// The role of a task on a member.  An active task processes records.  The other two only restore its state.
enum class Role : std::uint8_t { active, standby, warmup };
inline constexpr std::array kRoles{Role::active, Role::standby, Role::warmup};

// The partitions with one index in all input topics of a subtopology.
struct TaskId {
  std::string subtopology;
  std::int32_t partition = 0;

  auto operator<=>(const TaskId&) const = default;
};

struct TaskInRole {
  Role role = Role::active;
  TaskId id;

  auto operator<=>(const TaskInRole&) const = default;
};

// Tasks, each with the epoch in which the member got it.  That is 0 in a target assignment, and unless it is active.
using Tasks = std::map<TaskInRole, std::int32_t>;

// The sum of the offsets in the changelogs of each task, as a member reports it.
using TaskOffsets = std::map<TaskId, std::int64_t>;

// The limits of the strings and the collections above, for what clients send.
inline constexpr std::size_t kSubtopologyIdBytesMax = 64;
inline constexpr std::size_t kInputPartitionsMax = 100'000;  // Of a topology, which has no more tasks than that.

// Returns the tasks in one role, in the form of a message.  `keep` returns a view of a subtopology id.
template <class TaskIds, class Keep>
std::vector<TaskIds> list_tasks(const Tasks& tasks, Role role, Keep&& keep) {
  std::vector<TaskIds> listed;
  for (const auto& [task, epoch] : tasks) {
    if (task.role != role) continue;
    if (listed.empty() || listed.back().subtopology_id != task.id.subtopology) {
      listed.emplace_back().subtopology_id = keep(task.id.subtopology);
    }
    listed.back().partitions.push_back(task.id.partition);
  }
  return listed;
}

// Sets `active_tasks`, `standby_tasks` and `warmup_tasks` of a message.
template <class TaskIds, class Message, class Keep>
void set_tasks(Message& message, const Tasks& tasks, Keep&& keep) {
  message.active_tasks = list_tasks<TaskIds>(tasks, Role::active, keep);
  message.standby_tasks = list_tasks<TaskIds>(tasks, Role::standby, keep);
  message.warmup_tasks = list_tasks<TaskIds>(tasks, Role::warmup, keep);
}

}  // namespace muir::server::streams
