#include "server/client/admin/record_deletion.h"

#include <algorithm>
#include <chrono>
#include <set>

#include <fmt/format.h>

#include "server/client/admin/json_values.h"
#include "server/client/admin/partition_lists.h"
#include "server/client/admin/removal_preview.h"
#include "server/client/pages/range_reader.h"
#include "wire/schema/delete_records_request.h"
#include "wire/schema/delete_records_response.h"

namespace muir::server::operations {
namespace {

OperationResult<PartitionOffsets> find_new_starts(ClusterConnection& cluster, const ClusterLayout& layout,
                                                  const std::vector<PartitionKey>& keys,
                                                  const RecordDeletion& deletion) {
  // The ends are read first, so that a record that arrives after the search by time is kept.
  PartitionOffsets targets = read_offsets(cluster, layout, keys, kLatestTimestamp);
  if (!targets.errors.empty()) return targets.errors.front();
  if (deletion.before == RecordDeletion::Before::time) {
    const PartitionOffsets found = read_offsets(cluster, layout, keys, deletion.value);
    if (!found.errors.empty()) return found.errors.front();
    for (const auto& [key, offset] : found.offsets)
      if (offset >= 0) targets.offsets[key] = offset;
  } else if (deletion.before == RecordDeletion::Before::offset) {
    for (auto& [key, offset] : targets.offsets) {
      if (deletion.value > offset)
        return refused(wire::ErrorCode::OFFSET_OUT_OF_RANGE, "",
                       fmt::format("Partition {} ends at offset {}.", key.second, offset));
      offset = deletion.value;
    }
  }
  return targets;
}

// A search by time skips the records of format 0, which have no timestamp and may be new.  They are known to be old
// only if a record with a timestamp follows them.
OperationResult<> check_ages(ClusterConnection& cluster, const ClusterLayout& layout, const std::string& topic,
                             const PartitionOffsets& starts, const PartitionOffsets& targets) {
  OffsetSpans last_records;
  for (const auto& [key, target] : targets.offsets)
    if (starts.of(key) < target) last_records[key.second] = {target - 1, target};
  if (last_records.empty()) return {};
  RangeReader reader(cluster, topic);
  if (auto found = reader.look_up(); !found) return found;
  std::set<std::int32_t> of_unknown_age;
  const auto note_age = [&](std::int32_t partition, const wire::RecordView& record) {
    if (record.timestamp < 0) of_unknown_age.insert(partition);
    return RangeReader::Next::partition;
  };
  if (!reader.read(last_records, std::chrono::steady_clock::now() + cluster.timeout(), note_age))
    return refused(wire::ErrorCode::REQUEST_TIMED_OUT, "reading the times of the records");
  std::vector<PartitionKey> unread;  // The user may have only the permission to delete.
  for (const auto& [partition, error] : reader.problems())
    if (last_records.contains(partition)) unread.emplace_back(topic, partition);
  const PartitionOffsets first_with_time = read_offsets(cluster, layout, unread, 0);
  if (!first_with_time.errors.empty()) return first_with_time.errors.front();
  for (const PartitionKey& key : unread)
    if (first_with_time.of(key) < 0 || first_with_time.of(key) >= targets.of(key)) of_unknown_age.insert(key.second);
  if (of_unknown_age.empty()) return {};
  return invalid_argument(fmt::format(
      "Nothing was deleted: partition {} has records without a timestamp, which may be new. Delete them by offset.",
      *of_unknown_age.begin()));
}

OperationResult<> send_deletion(ClusterConnection& cluster, const std::string& address,
                                const wire::DeleteRecordsRequest& request) {
  const auto response = cluster.call<wire::DeleteRecordsResponse>(address, request);
  if (!response) return response.error();
  for (const auto& topic : response->topics) {
    for (const auto& one : topic.partitions) {
      if (one.error_code == wire::ErrorCode::POLICY_VIOLATION)
        return refused(
            one.error_code, "",
            "Records can be deleted only if cleanup.policy includes delete, and not from a system topic. `muir topic "
            "protected` shows whether a protection forbids it, and `muir topic unprotect` removes one. So does "
            "Deletions in the console.");
      if (one.error_code != wire::ErrorCode::NONE)
        return refused(one.error_code, fmt::format("deleting records of {}-{}", topic.name, one.partition_index));
    }
  }
  return {};
}

}  // namespace

JsonResult delete_records(ClusterConnection& cluster, const RecordDeletion& deletion) {
  const auto layout = read_layout(cluster, std::vector{deletion.topic});
  if (!layout) return layout.error();
  const auto keys = select_partitions({{deletion.topic, deletion.partitions}}, *layout);
  if (!keys) return keys.error();
  const PartitionOffsets starts = read_offsets(cluster, *layout, *keys, kEarliestTimestamp);
  if (!starts.errors.empty()) return starts.errors.front();
  const auto targets = find_new_starts(cluster, *layout, *keys, deletion);
  if (!targets) return targets.error();
  if (deletion.before == RecordDeletion::Before::time) {
    if (const auto checked = check_ages(cluster, *layout, deletion.topic, starts, *targets); !checked)
      return checked.error();
  }
  std::map<std::int32_t, wire::DeleteRecordsRequest> requests;  // By leader.
  json::array offsets;
  std::int64_t count = 0;
  for (const PartitionKey& key : *keys) {
    // In a request, -1 would mean all records.
    const auto target = std::max<std::int64_t>({starts.of(key), targets->of(key), 0});
    offsets.push_back(json::object{{"topic", json_text(key.first)},
                                   {"partition", key.second},
                                   {"old_offset", json_known(starts.of(key))},
                                   {"new_offset", target}});
    count += target - starts.of(key);
    if (deletion.is_dry_run) continue;
    auto& topics = requests[layout->find(key)->leader].topics;
    if (topics.empty()) topics.push_back({deletion.topic});
    topics.back().partitions.push_back({key.second, target});
  }
  for (auto& [leader, request] : requests) {
    request.timeout_ms = cluster.broker_timeout_ms();
    if (const auto sent = send_deletion(cluster, layout->brokers.at(leader), request); !sent) return sent.error();
  }
  json::object result{
      {"name", json_text(deletion.topic)}, {"is_dry_run", deletion.is_dry_run}, {"offsets", std::move(offsets)}};
  if (!deletion.is_dry_run) return result;
  const JsonResult removal = preview_record_deletion(cluster, deletion.topic, count);
  if (!removal) return removal.error();
  result["removal"] = *removal;
  return result;
}

}  // namespace muir::server::operations
