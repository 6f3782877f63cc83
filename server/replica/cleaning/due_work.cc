#include "server/replica/cleaning/due_work.h"

#include <algorithm>
#include <optional>

#include "server/runtime/yield_to_loop.h"

namespace muir::server {
namespace {

// A timestamp may come from a damaged index that is repaired later, so no reminder is further away than a day.
constexpr std::int64_t kReminderDelayMsMax = 24LL * 3600 * 1000;

std::int64_t wall_ms_here() { return Shard::current()->clock().wall_ms(); }

// Returns the time of a reminder.  `delay_ms` is not negative, and may be the largest number.
std::int64_t reminder_after(std::int64_t timestamp, std::int64_t delay_ms) {
  const std::int64_t latest = wall_ms_here() + kReminderDelayMsMax;
  return timestamp > latest - delay_ms ? latest : timestamp + delay_ms;
}

// Returns when the first producer of a log expires.  The times of verifications are not known here.
std::optional<std::int64_t> next_producer_expiry(storage::Log& log) {
  const auto& producers = log.producers().producers();
  if (log.appender().producer_count() > producers.size()) return DuePartitions::kNextRound;
  if (producers.empty()) return std::nullopt;
  std::int64_t oldest = std::numeric_limits<std::int64_t>::max();
  for (const auto& [id, producer] : producers) oldest = std::min(oldest, producer.last_timestamp);
  return reminder_after(oldest, std::max<std::int64_t>(log.config().producer_id_expiration_ms, 0));
}

Task<void> retain_due_partition(DuePartitions& due, std::shared_ptr<Partition> partition) {
  const auto extent = [&partition] {
    return std::pair(partition->log().segment_count(), partition->log().size_bytes());
  };
  const auto before = extent();
  co_await partition->upkeep().apply_retention();
  if (extent() != before) partition->log_moved();  // The files of the deleted segments wait for their removal.
  const auto next_note = co_await partition->follower().note_all_deletions();
  auto next = next_retention(partition->log());
  if (next_note) next = std::min(next.value_or(*next_note), *next_note);
  if (next) due.remind(partition->id().key, *next);
}

}  // namespace

std::optional<std::int64_t> next_retention(const storage::Log& log) {
  if (log.segment_count() == 1 && log.size_bytes() == 0) return std::nullopt;
  const auto segments = log.compactor().cleanable().segments;
  if (segments.size() > 1 && segments[1].base_offset <= log.log_start_offset()) return DuePartitions::kNextRound;
  const storage::LogConfig& config = log.config();
  if (!config.cleanup_delete && !config.uploads_segments) return std::nullopt;
  const auto later_bytes = static_cast<std::int64_t>(log.size_bytes() - segments.front().size_bytes);
  const std::int64_t bytes_max = config.disk_retention_bytes();
  if (bytes_max >= 0 && later_bytes >= bytes_max) return DuePartitions::kNextRound;
  if (config.disk_retention_ms() < 0) return std::nullopt;
  const std::int64_t timestamp = segments.front().largest_timestamp;
  return reminder_after(config.uploads_segments ? std::min(timestamp, wall_ms_here()) : timestamp,
                        config.disk_retention_ms());
}

Task<void> check_due_isrs(DuePartitions& due) {
  TurnBudget budget;
  for (const auto& partition : due.take(wall_ms_here())) {
    if (budget.is_spent(1)) co_await budget.next();
    partition->roles().check_isr();
    if (partition->state().has_lagging_follower()) due.remind(partition->id().key);
  }
}

Task<void> expire_due_producers(DuePartitions& due) {
  TurnBudget budget;
  for (const auto& partition : due.take(wall_ms_here())) {
    if (budget.is_spent(1)) co_await budget.next();
    storage::Log& log = partition->log();
    const std::size_t before = log.appender().producer_count();
    log.appender().forget_expired_producers();
    if (log.appender().producer_count() != before) partition->log_moved();  // Its tenant uses less memory.
    if (const auto next = next_producer_expiry(log)) due.remind(partition->id().key, *next);
  }
}

Task<void> apply_due_retention(DuePartitions& due) {
  TurnBudget budget;
  for (const auto& partition : due.take(wall_ms_here())) {
    if (budget.is_spent(1)) co_await budget.next();
    if (!partition->log().config().cleanup_compact) {
      co_await retain_due_partition(due, partition);
      continue;
    }
    // The cleaner's rounds do this too, but they may be rare, and skip a log that is being cleaned.
    const auto next_note = co_await partition->follower().note_all_deletions();
    if (next_note) due.remind(partition->id().key, *next_note);
  }
}

Task<void> apply_due_retention_of_compacted(DuePartitions& due, std::unordered_set<PartitionKey> being_cleaned) {
  TurnBudget budget;
  for (const auto& partition : due.take(wall_ms_here())) {
    if (budget.is_spent(1)) co_await budget.next();
    if (!partition->log().config().cleanup_compact) continue;
    if (being_cleaned.contains(partition->id().key)) {
      due.remind(partition->id().key);
    } else {
      co_await retain_due_partition(due, partition);
    }
  }
}

}  // namespace muir::server
