#include "compat-tests/faults/simulation/workloads/listed_offsets.h"

#include <algorithm>

#include "compat-tests/faults/simulation/system/journal.h"

namespace muir::simulation {

// The end never moves back (KIP-207).  Only a leader of an older epoch may return a lower one.
bool ListedOffsets::list_end(ClusterClient& client) {
  const auto end = list_offset(client, history_.name(), ListedOffset::kLatest);
  if (!end || (is_from_copy && is_from_copy(end->leader_epoch))) return false;
  for (const auto& [epoch, offset] : end_offsets_) {
    if (epoch > end->leader_epoch || offset <= end->offset) continue;
    violation("end offset moved back",
              fmt::format("{} ended at {} in epoch {}, and then at {} in epoch {}", history_.name().to_string(), offset,
                          epoch, end->offset, end->leader_epoch));
  }
  end_offsets_[end->leader_epoch] = end->offset;
  first_end_offsets_.try_emplace(end->leader_epoch, end->offset);
  history_.add_high_watermark(end->offset);
  return true;
}

bool ListedOffsets::search_recent_time(ClusterClient& client) {
  const Duration age = client.random().between(0s, 30s);
  const std::int64_t timestamp = (std::chrono::system_clock::now().time_since_epoch() - age) / 1ms;
  const auto found = list_offset(client, history_.name(), timestamp);
  if (found && found->offset >= 0) searches_.push_back({timestamp, found->offset});
  return found.has_value();
}

void ListedOffsets::verify(ClusterClient& client, const LogRange& log) {
  const std::string name = history_.name().to_string();
  client.insist("list offsets of " + name, [&] {
    const std::int64_t timestamp = client.random().pick(log.records).timestamp;
    const auto found = list_offset(client, history_.name(), timestamp);
    const auto newest = list_offset(client, history_.name(), ListedOffset::kMaxTimestamp);
    if (!found || !newest) return false;
    searches_.push_back({timestamp, found->offset});
    const Record& expected = *std::ranges::max_element(log.records, {}, &Record::timestamp);
    if (newest->timestamp < expected.timestamp) {  // As in Apache Kafka, only local segments count.
      const auto local_start = list_offset(client, history_.name(), ListedOffset::kEarliestLocal);
      if (!local_start) return false;
      if (local_start->offset <= expected.offset)
        history_.report("wrong maximum timestamp", expected, fmt::format("listed_offset={}", newest->offset));
    }
    return list_end(client);
  });
  check_searches(log);
  check_ends(log);
}

void ListedOffsets::check_searches(const LogRange& log) const {
  for (const Search& search : searches_) {
    const auto first =
        std::ranges::find_if(log.records, [&](const Record& record) { return record.timestamp >= search.timestamp; });
    const std::int64_t expected = first == log.records.end() ? -1 : first->offset;
    if (search.offset == expected) continue;
    violation("wrong offset for a timestamp",
              fmt::format("partition={} timestamp={} offset={} expected={}", history_.name().to_string(),
                          search.timestamp, search.offset, expected));
  }
}

// A new leader lists an end only when all records of the earlier epochs are committed.
void ListedOffsets::check_ends(const LogRange& log) const {
  for (const auto& [epoch, offset] : first_end_offsets_) {
    const auto next = std::ranges::lower_bound(log.records, offset, {}, &Record::offset);
    // Without a record of this epoch, a later leader may have committed older records that this one lacked.
    const bool has_lasted = std::ranges::count(log.records, epoch, &Record::leader_epoch) > 0;
    if (has_lasted && next != log.records.end() && next->leader_epoch < epoch)
      history_.report("end offset is before the leader epoch", *next, fmt::format("leader_epoch={}", epoch));
  }
}

}  // namespace muir::simulation
