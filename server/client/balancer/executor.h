#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <set>
#include <string>
#include <vector>

#include "server/client/balancer/cluster_state.h"
#include "server/client/balancer/throttles.h"

namespace muir::server::balancer {

struct BalanceSettings {
  Tolerance tolerance;
  std::int32_t disk_percent_max = 85;
  std::int64_t throttle_bytes_per_second = 50 << 20;  // For what each broker sends, and for what it receives.
  std::int32_t batch_size = 10;                       // The partitions that are copied at the same time.
};

struct BalanceProgress {
  std::int64_t moves = 0;  // Counts completed moves.
  std::int64_t copied_bytes = 0;
  std::int64_t skipped_moves = 0;  // Their partitions or brokers had changed since the plan was made.
  std::set<std::string> warnings;
};

// Carries out plans over Kafka's protocol.  It keeps no state outside of the cluster and may be ended at any moment:
// the running batch then completes under its throttle, and resume() of the next run removes that.
// Calls block.  Owner: the thread that uses `cluster`.
class Executor {
 public:
  struct Hooks {
    // Waits for the given time.  Returns false if the work is to end; the executor then fails.
    std::function<bool(std::chrono::milliseconds)> pause;
    // Called after each batch, and with each look at a running one.
    std::function<void(const BalanceProgress&, std::size_t running_moves)> on_progress;
  };

  Executor(ClusterConnection& cluster, const BalanceSettings& settings, Hooks hooks)
      : cluster_(cluster), settings_(settings), hooks_(std::move(hooks)), throttles_(cluster) {}

  // Waits for the moves that an earlier run has left, at the rate of this one, and removes its throttles.
  OperationResult<> resume();

  // Makes the moves in batches and elects their leaders.  If a broker fails while it copies, cancels its moves and
  // fails.
  OperationResult<> execute(const Plan& plan);

  const BalanceProgress& progress() const { return progress_; }

 private:
  OperationResult<> run_batch(Plan batch);
  OperationResult<> throttle(const Plan& batch, const operations::ClusterLayout& layout);
  OperationResult<> wait_for_reassignments(const std::set<PartitionKey>& partitions);
  OperationResult<> elect_leaders(const Plan& batch);
  OperationResult<> keep_those_that_reach(Plan& batch, bool with_leader);
  OperationResult<std::set<PartitionKey>> remove_throttles();
  OperationResult<> pause(std::chrono::milliseconds time) const;

  ClusterConnection& cluster_;
  const BalanceSettings settings_;
  const Hooks hooks_;
  Throttles throttles_;
  BalanceProgress progress_;
};

}  // namespace muir::server::balancer
