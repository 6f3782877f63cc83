#include "server/coordinator/streams_group/sticky_assignor.h"

#include <algorithm>
#include <map>
#include <optional>
#include <set>
#include <tuple>
#include <utility>

namespace muir::server::streams {
namespace {

using Index = std::size_t;  // Of a member, or of a process.

// The number of tasks on each member and each process.
class Loads {
 public:
  explicit Loads(const std::vector<Candidate>& members) : counts_(members.size()) {
    std::map<std::string_view, Index> by_id;
    for (Index member = 0; member < members.size(); ++member) {
      const Index process = by_id.emplace(members[member].process_id, by_id.size()).first->second;
      processes_.resize(by_id.size());
      processes_[process].members.emplace(0, member);
      process_of_.push_back(process);
    }
    for (Index process = 0; process < processes_.size(); ++process) ranking_.insert(rank_of(process));
  }

  std::size_t process_count() const { return processes_.size(); }
  Index process_of(Index member) const { return process_of_[member]; }
  std::size_t count_of(Index member) const { return counts_[member]; }

  void add_task(Index member) {
    Process& process = processes_[process_of(member)];
    ranking_.erase(rank_of(process_of(member)));
    process.members.erase({counts_[member], member});
    process.members.emplace(++counts_[member], member);
    ++process.tasks;
    ranking_.insert(rank_of(process_of(member)));
  }

  // Returns the member with the fewest tasks outside of `excluded`, which leaves at least one process.  Of several,
  // it prefers the one whose process has the lowest load.
  Index least_loaded(const std::vector<Index>& excluded) const {
    auto best = ranking_.begin();
    while (std::ranges::count(excluded, std::get<2>(*best)) > 0) ++best;
    return processes_[std::get<2>(*best)].members.begin()->second;
  }

 private:
  struct Process {
    std::set<std::pair<std::size_t, Index>> members;  // By their number of tasks.
    std::size_t tasks = 0;
  };
  using Rank = std::tuple<std::size_t, double, Index>;

  Rank rank_of(Index index) const {
    const Process& process = processes_[index];
    const double load = static_cast<double>(process.tasks) / static_cast<double>(process.members.size());
    return {process.members.begin()->first, load, index};
  }

  std::vector<std::size_t> counts_;
  std::vector<Index> process_of_;
  std::vector<Process> processes_;
  std::set<Rank> ranking_;
};

// An even split of tasks.  Each member may have the quotient, and as many members as the remainder may have one more.
class Quota {
 public:
  Quota(std::size_t tasks, std::size_t members) : each_(tasks / members), extra_(tasks % members) {}

  // Returns whether a member with `count` tasks may have another one, and counts it if so.
  bool take(std::size_t count) {
    if (count < each_) return true;
    if (count > each_ || extra_ == 0) return false;
    --extra_;
    return true;
  }

 private:
  std::size_t each_;
  std::size_t extra_;
};

// One task: where it was, and where it goes.
struct Placement {
  struct Replica {
    bool is_standby = false;
    std::int64_t offset = 0;
    Index member = 0;
  };

  std::string_view subtopology;
  std::int32_t partition = 0;
  bool is_stateful = false;
  std::optional<Index> previous_active;
  std::vector<Replica> previous_replicas;  // Members with its state: standbys first, then by their offsets.
  std::vector<Index> processes;            // Those that it has been given to.
};

class StickyAssignor {
 public:
  StickyAssignor(const ConfiguredSubtopologies& subtopologies, const std::vector<Candidate>& members)
      : loads_(members), targets_(members.size()) {
    for (const auto& [id, subtopology] : subtopologies) {
      ranges_[id] = {tasks_.size(), subtopology.task_count};
      for (std::int32_t partition = 0; partition < subtopology.task_count; ++partition) {
        tasks_.push_back({id, partition, subtopology.is_stateful, {}, {}, {}});
      }
    }
    for (Index member = 0; member < members.size(); ++member) note_state(member, members[member]);
    for (Placement& task : tasks_) {
      std::ranges::stable_sort(task.previous_replicas, [](const auto& a, const auto& b) {
        return std::tie(a.is_standby, a.offset) > std::tie(b.is_standby, b.offset);
      });
      by_partition_.push_back(&task);
    }
    std::ranges::stable_sort(by_partition_, {}, &Placement::partition);
  }

  std::vector<Tasks> assign(std::size_t standby_replicas) {
    assign_active();
    assign_standby(std::min(standby_replicas, loads_.process_count() - 1));
    return std::move(targets_);
  }

 private:
  Placement* find(const TaskId& id) {
    const auto range = ranges_.find(id.subtopology);
    if (range == ranges_.end() || id.partition < 0 || id.partition >= range->second.second) return nullptr;
    return &tasks_[range->second.first + static_cast<std::size_t>(id.partition)];
  }

  void note_state(Index member, const Candidate& candidate) {
    for (const auto& [assigned, epoch] : *candidate.assigned) {
      Placement* task = find(assigned.id);
      if (task == nullptr) continue;
      if (assigned.role == Role::active) task->previous_active = member;
      if (assigned.role == Role::standby) task->previous_replicas.push_back({true, 0, member});
    }
    if (candidate.offsets == nullptr) return;
    for (const auto& [id, offset] : *candidate.offsets) {
      Placement* task = find(id);
      if (task == nullptr) continue;
      auto& replicas = task->previous_replicas;
      if (replicas.empty() || replicas.back().member != member) replicas.push_back({false, 0, member});
      replicas.back().offset = offset;
    }
  }

  void give(Placement& task, Index member) {
    const Role role = task.processes.empty() ? Role::active : Role::standby;
    targets_[member].emplace(TaskInRole{role, {std::string(task.subtopology), task.partition}}, 0);
    task.processes.push_back(loads_.process_of(member));
    loads_.add_task(member);
  }

  // Gives the task to a member unless its process has it, the member is full, or the task has `copies` already.
  void offer(Placement& task, Index member, std::size_t copies, Quota& quota) {
    if (task.processes.size() >= copies || std::ranges::count(task.processes, loads_.process_of(member)) > 0) return;
    if (quota.take(loads_.count_of(member))) give(task, member);
  }

  // A member that has too many tasks keeps the lowest partitions, so that it keeps a part of each subtopology.
  void assign_active() {
    Quota quota(tasks_.size(), targets_.size());
    for (Placement* task : by_partition_) {
      if (task->previous_active) offer(*task, *task->previous_active, 1, quota);
    }
    for (Placement* task : by_partition_) {
      for (const auto& replica : task->previous_replicas) offer(*task, replica.member, 1, quota);
    }
    for (Placement& task : tasks_) {
      if (task.processes.empty()) give(task, loads_.least_loaded({}));
    }
  }

  void assign_standby(std::size_t replicas) {
    const auto stateful = static_cast<std::size_t>(std::ranges::count_if(tasks_, &Placement::is_stateful));
    Quota quota(tasks_.size() + (stateful * replicas), targets_.size());
    std::ranges::reverse(by_partition_);
    for (Placement* task : by_partition_) {
      if (!task->is_stateful) continue;
      if (task->previous_active) offer(*task, *task->previous_active, 1 + replicas, quota);
      for (const auto& replica : task->previous_replicas) offer(*task, replica.member, 1 + replicas, quota);
    }
    for (Placement& task : tasks_) {
      while (task.is_stateful && task.processes.size() <= replicas) give(task, loads_.least_loaded(task.processes));
    }
  }

  Loads loads_;
  std::vector<Tasks> targets_;
  std::vector<Placement> tasks_;  // By subtopology, then by partition.
  std::vector<Placement*> by_partition_;
  std::map<std::string_view, std::pair<std::size_t, std::int32_t>> ranges_;  // The first task and the number of tasks.
};

}  // namespace

std::vector<Tasks> assign_sticky(const ConfiguredSubtopologies& subtopologies, const std::vector<Candidate>& members,
                                 std::size_t standby_replicas) {
  if (members.empty()) return {};
  return StickyAssignor(subtopologies, members).assign(standby_replicas);
}

}  // namespace muir::server::streams
