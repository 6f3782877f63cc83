#pragma once

#include <cstddef>
#include <deque>
#include <list>
#include <optional>
#include <unordered_map>
#include <vector>

#include "server/runtime/cpu_account.h"

namespace muir::server {

// Decides when the jobs of a Pool start (ADR 113).  The jobs of one owner start in the order of their arrival, and jobs
// without an owner count as those of one more owner.  An owner with no running job goes first, and may use a spare
// thread.  Other jobs start only while fewer than `threads` run: first those of the owner that has the fewest running
// jobs for its weight.
// Pure.  An owner outlives its jobs.
template <class Job>
class JobQueue {
 public:
  JobQueue(std::size_t threads, std::size_t spare_threads) : threads_(threads), spare_threads_(spare_threads) {}

  void add(const CpuOwner* owner, Job job) {
    const auto [at, is_new] = by_owner_.try_emplace(owner);
    at->second.weight = owner == nullptr ? 1 : static_cast<double>(owner->share_weight());
    at->second.waiting.push_back(job);
    if (is_new) unserved_.push_back(&at->second);
  }

  // Returns a job that may start now, and counts it as running.  Call it once after each add() and finish().
  std::optional<Job> start() {
    Jobs* const jobs = unserved_.empty() ? least_served() : unserved_.front();
    if (jobs == nullptr || running_ >= threads_ + (jobs->running == 0 ? spare_threads_ : 0)) return std::nullopt;
    if (jobs->running++ == 0) {
      unserved_.pop_front();
      served_.push_back(jobs);
    }
    ++running_;
    const Job job = jobs->waiting.front();
    jobs->waiting.pop_front();
    return job;
  }

  void finish(const CpuOwner* owner) {
    Jobs& jobs = by_owner_.at(owner);
    --running_;
    if (--jobs.running > 0) return;
    std::erase(served_, &jobs);
    if (jobs.waiting.empty()) {
      by_owner_.erase(owner);
    } else {
      unserved_.push_back(&jobs);
    }
  }

  std::size_t running() const { return running_; }

 private:
  struct Jobs {
    double load() const { return static_cast<double>(running) / weight; }

    std::list<Job> waiting;
    std::size_t running = 0;
    double weight = 1;
  };

  Jobs* least_served() const {
    Jobs* least = nullptr;
    for (Jobs* jobs : served_)
      if (!jobs->waiting.empty() && (least == nullptr || jobs->load() < least->load())) least = jobs;
    return least;
  }

  const std::size_t threads_;
  const std::size_t spare_threads_;
  std::unordered_map<const CpuOwner*, Jobs> by_owner_;  // Only owners with a waiting or running job.
  std::deque<Jobs*> unserved_;                          // Those with no running job, the longest wait first.
  std::vector<Jobs*> served_;                           // The others; at most one for each thread.
  std::size_t running_ = 0;
};

}  // namespace muir::server
