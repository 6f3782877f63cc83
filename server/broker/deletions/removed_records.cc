#include "server/broker/deletions/removed_records.h"

#include <algorithm>
#include <set>
#include <tuple>

namespace muir::server {
namespace {

// Returns the lowest offset from which the logs together have all records up to `end`.
std::int64_t joined_start(const std::vector<KeptLog>& logs, std::int64_t end) {
  std::vector<KeptRange> ranges;
  for (const KeptLog& log : logs) ranges.insert(ranges.end(), log.held.begin(), log.held.end());
  std::ranges::sort(ranges, std::greater(), &KeptRange::end);
  for (const KeptRange& range : ranges)
    if (end <= range.end) end = std::min(end, range.begin);
  return end;
}

bool is_intact(const KeptLog& log) { return log.start < log.end && joined_start({log}, log.end) <= log.start; }

// A follower that lagged begins too early, and one that has come later too late.
KeptRange removed_range(const std::vector<KeptLog>& logs) {
  KeptRange removed{INT64_MAX, 0};
  for (const KeptLog& log : logs) {
    removed.begin = std::min(removed.begin, log.removed.begin);
    removed.end = std::max(removed.end, log.removed.end);
  }
  for (const KeptLog& log : logs)
    if (log.knows_start) removed.begin = std::max(removed.begin, log.removed.begin);
  return removed;
}

}  // namespace

RecordsChoice choose_records(std::vector<KeptLog> logs, std::size_t replica_count, bool all_respond) {
  for (KeptLog& log : logs) {
    if (log.removed.end >= 0) continue;  // The others are from an earlier release.
    log.removed = {log.is_whole ? log.start : 0, log.end};
    if (log.is_whole) log.held = {{log.start, log.end}};
  }
  std::ranges::stable_sort(logs, std::greater(), [](const KeptLog& log) {
    return std::tuple(log.start < log.end ? log.end : -1, is_intact(log), -log.start, log.aborted.has_value());
  });
  const KeptLog& best = logs.front();
  const KeptRange removed = removed_range(logs);
  const bool knows_range = all_respond || (std::ranges::any_of(logs, &KeptLog::knows_start) &&
                                           std::ranges::any_of(logs, &KeptLog::knows_end));
  const auto is_complete_from = [&](std::int64_t start) {
    const bool has_all = is_intact(best) && start <= removed.begin && removed.end <= best.end;
    return knows_range && (has_all || removed.end <= removed.begin);
  };
  const std::int64_t start = is_intact(best) ? joined_start(logs, best.start) : best.start;
  RecordsChoice choice{.is_complete = is_complete_from(best.start), .is_complete_after_join = is_complete_from(start)};
  if (start < best.start) choice.join = {best, start, {logs.begin() + 1, logs.end()}};
  std::set<std::int32_t> brokers;
  for (const KeptLog& log : logs) {
    const bool is_same = is_intact(log) && is_intact(best) && log.start == best.start && log.end == best.end;
    if ((brokers.empty() || (is_same && brokers.size() < replica_count)) && brokers.insert(log.broker).second)
      choice.logs.emplace_back(log).held.clear();
  }
  return choice;
}

}  // namespace muir::server
