#include "server/broker/share/session_fetch.h"

#include <algorithm>
#include <utility>

namespace muir::server {

SessionFetch::SessionFetch(std::shared_ptr<SessionPartitions> session, SessionPartitions::Turn turn, Admit admit)
    : session_(std::move(session)), turn_(std::move(turn)), admit_(std::move(admit)) {}

Task<std::vector<ShareFetchItem*>> SessionFetch::collect(std::shared_ptr<FetchWait> wait, bool only_new) {
  std::vector<SessionPartition> due = session_->due(*Shard::current(), wait);
  std::ranges::rotate(due, std::ranges::lower_bound(due, turn_.first_position, {}, &SessionPartition::position));
  std::vector<ShareFetchItem*> collected;
  TurnBudget budget;
  for (const SessionPartition& partition : due) {
    if (partition.position >= turn_.end_position) continue;
    if (budget.is_spent(1)) co_await budget.next();
    if (before_admission) co_await before_admission(partition);
    const auto [entry, is_new] = items_.try_emplace(partition.position - turn_.first_position);
    ShareFetchItem& item = entry->second;
    if (is_new) item = {partition.key, admit_(partition), partition.must_respond};
    if (item.error == wire::ErrorCode::NONE && (is_new || !only_new)) collected.push_back(&item);
  }
  co_return collected;
}

// A failure to load does not end the wait, because the member would repeat its request at once.
bool SessionFetch::is_useless_to_wait(const ShareFetchQuery& query) const {
  const auto is_refused = [](const auto& entry) {
    return entry.second.error != wire::ErrorCode::NONE && !entry.second.has_failed_to_load;
  };
  const auto is_read = [](const auto& entry) { return entry.second.next_offset != kNoOffset; };
  const bool has_idle_partitions = items_.size() < turn_.size;
  if (!has_idle_partitions && std::ranges::all_of(items_, is_refused)) return true;
  return query.min_bytes <= 0 && (has_idle_partitions || std::ranges::any_of(items_, is_read));
}

void SessionFetch::end() {
  for (const auto& [distance, item] : items_) {
    const bool has_failed = item.error != wire::ErrorCode::NONE;
    if (has_failed || item.must_respond) session_->responded(item.key, has_failed);
  }
}

}  // namespace muir::server
