#include "server/client/tiering/tiered_usage.h"

#include <algorithm>
#include <map>
#include <set>

#include <boost/json.hpp>

#include "server/client/admin/configs.h"
#include "server/client/admin/json_values.h"
#include "server/client/admin/topics.h"
#include "server/client/tiering/remote_metadata_reader.h"
#include "server/config/files/config_text.h"
#include "storage/tiering/remote_segments.h"
#include "wire/base/java_integer.h"

namespace muir::server::operations {
namespace {

constexpr std::chrono::milliseconds kUsageTimeMax{5'000};
constexpr std::size_t kUsageSegmentsMax = 500'000;

// A negative number is unknown.
void add_known(std::int64_t& sum, std::int64_t part) {
  if (sum < 0 || part < 0 || __builtin_add_overflow(sum, part, &sum)) sum = -1;
}

struct PartitionTiers {
  std::int64_t local_bytes = -1;
  std::int64_t local_start = -1;
  std::optional<std::int64_t> last_uploaded;  // -1 if the store has nothing.
  storage::RemoteSegments segments;
  bool has_all_segments = false;

  std::int64_t remote_bytes() const {
    std::int64_t sum = has_all_segments ? 0 : -1;
    for (const storage::RemoteSegment& segment : segments.all()) {
      if (segment.state == storage::RemoteState::copy_finished) add_known(sum, segment.size_bytes);
    }
    return sum;
  }

  // A segment of another leader may overlap the local ones in part.  It counts in proportion to its offsets.
  std::int64_t lag_bytes() const {
    if (local_bytes < 0 || local_start < 0 || !last_uploaded) return -1;
    if (*last_uploaded < local_start) return local_bytes;
    if (!has_all_segments) return -1;
    std::int64_t lag = local_bytes;
    Offset reached{local_start};
    for (const storage::RemoteSegment& segment : segments.reaching(reached)) {
      const Offset start = std::max(reached, segment.start_offset);
      const Offset end = std::min(segment.last_offset, Offset{*last_uploaded}) + 1;
      if (segment.state != storage::RemoteState::copy_finished || end <= start) continue;
      const double part =
          static_cast<double>(end - start) / static_cast<double>(segment.end_offset() - segment.start_offset);
      lag -= static_cast<std::int64_t>(part * segment.size_bytes);
      reached = end;
    }
    return std::max<std::int64_t>(lag, 0);
  }
};

struct TopicTiers {
  Uuid id;
  std::int64_t segment_bytes = -1;
  std::int64_t lag_seconds = -1;
  std::map<std::int32_t, PartitionTiers> partitions;

  std::int64_t lag_segments_of(const PartitionTiers& partition) const {
    const std::int64_t lag = partition.lag_bytes();
    return lag < 0 || segment_bytes <= 0 ? -1 : std::max<std::int64_t>(lag - 1, 0) / segment_bytes;
  }

  json::object usage() const {
    std::int64_t local = 0, remote = 0, lag_bytes = 0, lag_segments = 0;
    for (const auto& [index, partition] : partitions) {
      add_known(local, partition.local_bytes);
      add_known(remote, partition.remote_bytes());
      add_known(lag_bytes, partition.lag_bytes());
      add_known(lag_segments, lag_segments_of(partition));
    }
    return {{"local_bytes", json_known(local)},
            {"remote_bytes", json_known(remote)},
            {"upload_lag_bytes", json_known(lag_bytes)},
            {"upload_lag_segments", json_known(lag_segments)},
            {"upload_lag_seconds", json_known(lag_seconds)}};
  }
};

class TierSurvey {
 public:
  TierSurvey(ClusterConnection& cluster, std::vector<OperationError>& errors) : cluster_(cluster), errors_(errors) {}

  const std::map<std::string, TopicTiers>& topics() const { return topics_; }

  // `described` is the result of describe_topic().
  void add(const std::string& name, const json::value& described) {
    TopicTiers& topic = topics_[name];
    topic.id = *Uuid::parse(described.at("id").as_string());
    topic.segment_bytes = read_segment_bytes(name);
    std::vector<PartitionKey> keys;  // Without those whose leader has not responded.
    for (const json::value& one : described.at("partitions").as_array()) {
      const auto index = one.at("partition").to_number<std::int32_t>();
      const std::int64_t* const size = one.at("size_bytes").if_int64();
      topic.partitions[index].local_bytes = size != nullptr ? *size : -1;
      if (size != nullptr) keys.emplace_back(name, index);
    }
    const auto layout = read_layout(cluster_, std::vector{name});
    if (!layout) return errors_.push_back(layout.error());
    const PartitionOffsets starts = read_offsets(cluster_, *layout, keys, kEarliestLocalTimestamp);
    const PartitionOffsets uploads = read_offsets(cluster_, *layout, keys, kLatestTieredTimestamp);
    for (const auto* const found : {&starts, &uploads})
      errors_.insert(errors_.end(), found->errors.begin(), found->errors.end());
    topic.lag_seconds = upload_lag_seconds(uploads, topic.partitions.size());
    for (const PartitionKey& key : keys) {
      topic.partitions[key.second].local_start = starts.of(key);
      if (uploads.offsets.contains(key)) topic.partitions[key.second].last_uploaded = uploads.of(key);
    }
  }

  // A tenant does not see the metadata topic.  Its remote bytes stay unknown.
  void read_segments(const RetryTimer& timer) {
    RemoteMetadataReader reader(cluster_);
    const auto count = reader.find_partitions();
    if (!count) return errors_.push_back(count.error());
    if (*count == 0) return;
    std::map<PartitionId, Wanted> by_source;
    for (auto& [name, topic] : topics_) {
      for (auto& [index, partition] : topic.partitions) {
        by_source[storage::metadata_partition_of(topic.id, PartitionId{index}, *count)][{topic.id, index}] = &partition;
      }
    }
    for (const auto& source : by_source) {
      const auto done = reader.read(source.first.value, timer,
                                    [&](const storage::RemoteRecord& record) { return apply(source.second, record); });
      if (!done) errors_.push_back(done.error());
      for (const auto& [key, partition] : source.second) partition->has_all_segments = done.has_value();
    }
  }

 private:
  using Wanted = std::map<std::pair<Uuid, std::int32_t>, PartitionTiers*>;

  bool apply(const Wanted& wanted, const storage::RemoteRecord& record) {
    const auto found = wanted.find({record.partition.topic_id, record.partition.partition.value});
    if (found == wanted.end()) return true;
    storage::RemoteSegments& segments = found->second->segments;
    const storage::RemoteSegment& one = record.segment;
    segment_count_ -= segments.size();
    segments.apply({.id = one.id,
                    .start_offset = one.start_offset,
                    .last_offset = one.last_offset,
                    .size_bytes = one.size_bytes,
                    .state = one.state,
                    .is_txn_index_empty = true});
    segment_count_ += segments.size();
    return segment_count_ <= kUsageSegmentsMax;
  }

  std::int64_t read_segment_bytes(const std::string& name) {
    const auto described = describe_configs(cluster_, {ConfigResource::Type::topic, name}, ConfigScope::all);
    if (!described) return -1;
    for (const json::value& config : described->at("configs").as_array()) {  // Sorted, so the internal key wins.
      const std::string_view key = config.at("name").as_string();
      if ((key != "internal.segment.bytes" && key != "segment.bytes") || config.at("value").is_null()) continue;
      return parse_java_integer<std::int64_t>(config.at("value").as_string()).value_or(-1);
    }
    return -1;
  }

  ClusterConnection& cluster_;
  std::vector<OperationError>& errors_;
  std::map<std::string, TopicTiers> topics_;
  std::size_t segment_count_ = 0;
};

}  // namespace

std::int64_t upload_lag_seconds(const PartitionOffsets& uploads, std::size_t partition_count) {
  if (uploads.upload_waits_ms.size() < partition_count) return -1;
  std::int64_t longest_ms = 0;
  for (const auto& [key, wait_ms] : uploads.upload_waits_ms) {
    if (wait_ms < 0) return -1;
    longest_ms = std::max(longest_ms, wait_ms);
  }
  return longest_ms / 1000 + (longest_ms % 1000 > 0 ? 1 : 0);
}

JsonResult describe_topic_with_tiers(ClusterConnection& cluster, const std::string& name) {
  auto described = describe_topic(cluster, name);
  if (!described || !described->at("configs").is_object()) return described;
  const json::value* const enabled = described->at("configs").as_object().if_contains("remote.storage.enable");
  if (enabled == nullptr || !enabled->is_string() || to_lower(trim(enabled->as_string())) != "true") return described;
  std::vector<OperationError> errors;
  TierSurvey survey(cluster, errors);
  survey.add(name, *described);
  survey.read_segments(RetryTimer(std::min(kUsageTimeMax, cluster.timeout())));
  described->as_object()["tiered"] = survey.topics().at(name).usage();
  add_warnings(described->as_object()["warnings"].as_array(), errors);
  return described;
}

json::value list_tiered_usage(ClusterConnection& cluster, const std::vector<std::string>& names,
                              std::vector<OperationError>& errors) {
  TierSurvey survey(cluster, errors);
  const RetryTimer timer(cluster.timeout());
  for (const std::string& name : names) {
    if (timer.is_expired()) {
      errors.push_back(refused(wire::ErrorCode::REQUEST_TIMED_OUT, "the sizes of some tiered topics"));
      break;
    }
    const auto described = describe_topic(cluster, name);
    if (!described) errors.push_back(described.error());
    if (described) survey.add(name, *described);
  }
  if (!survey.topics().empty()) survey.read_segments(RetryTimer(cluster.timeout()));
  json::array list;
  for (const auto& [name, topic] : survey.topics()) {
    std::int64_t largest = -1;
    for (const auto& [index, partition] : topic.partitions)
      largest = std::max(largest, topic.lag_segments_of(partition));
    json::object& usage = list.emplace_back(topic.usage()).as_object();
    usage["name"] = json_text(name);
    usage["largest_lag_segments"] = json_known(largest);
  }
  return list;
}

}  // namespace muir::server::operations
