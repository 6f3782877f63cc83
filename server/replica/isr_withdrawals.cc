#include "server/replica/isr_withdrawals.h"

#include "server/replica/future_replica.h"
#include "server/runtime/log.h"

namespace muir::server {
namespace {

// The controller elects with the directories that it knew before a request.  If all replicas withdrew at the same time,
// only the second report gives the partition a leader again.
constexpr int kReports = 2;

// Returns the log directory that the controller has to know.  At the end of a move that is the new one.
Task<Result<std::string>> log_dir_of(Partition& partition) {
  const auto& future = partition.future();
  co_return LogManager::dir_of((future && future->is_assigned ? future->log() : partition.log()).directory());
}

}  // namespace

Task<void> IsrWithdrawals::withdraw(TopicIdPartition id) {
  log_warn("Leaving the ISR because the replica cannot store records", field("partition", id.to_string()));
  const bool is_accepted = co_await assign_(id.key, kLostDirectory);
  if (!is_accepted) log_warn("Failed to leave the ISR", field("partition", id.to_string()));
}

Task<void> IsrWithdrawals::restore_directory(PartitionKey key) {
  for (int accepted = 0; accepted < kReports;) {
    const auto path = co_await replicas_.on_partition(key, &log_dir_of);
    const auto directory = path ? logs_.dir_id(*path) : std::nullopt;
    if (!directory) co_return;  // The replica is deleted or offline.
    const bool is_accepted = co_await assign_(key, *directory);
    if (is_accepted) {
      ++accepted;
      continue;
    }
    const bool may_retry = co_await pauses_.sleep(kRetryPause);
    if (!may_retry) co_return;
  }
}

}  // namespace muir::server
