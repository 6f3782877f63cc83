#include "server/broker/links/driver/lag_meter.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include <fmt/format.h>

namespace muir::server {
namespace {

constexpr std::size_t kReadingsMax = 20;
constexpr std::size_t kProblemsShownMax = 20;
constexpr std::int64_t kFigureMax = std::int64_t{1} << 61;

void add_lag(LinkLag& sum, const LinkLag& part) {
  sum.records = bounded_sum(sum.records, part.records);
  sum.bytes = bounded_sum(sum.bytes, part.bytes);
  sum.ms = std::max(sum.ms, part.ms);
}

}  // namespace

std::int64_t bounded_sum(std::int64_t first, std::int64_t second) {
  return std::clamp<std::int64_t>(first, 0, kFigureMax) + std::clamp<std::int64_t>(second, 0, kFigureMax);
}

void LagMeter::add(const MetadataImage& image, const ClusterSurvey& survey, Instant now) {
  const auto before = std::exchange(copied_bytes_, {});
  if (!is_complete_) readings_.clear();
  Reading reading{now, readings_.empty() ? 0 : readings_.back().copied_bytes};
  topics_.clear();
  gap_ = survey.gap;
  is_complete_ = gap_.empty();
  for (const SurveyedPartition& partition : survey.partitions) {
    const std::string name = topic_name_in(image, partition.topic_id);
    CopyStatus& topic = topics_[name];
    topic.topic = name;
    ++topic.partitions;
    add_lag(topic.lag, partition.lag);
    if (topic.problem.empty()) topic.problem = partition.problem;
    if (partition.source_end < 0) is_complete_ = false;
    const PartitionKey key{partition.topic_id, PartitionId{partition.partition}};
    copied_bytes_[key] = partition.copied_bytes;
    if (const auto last = before.find(key); last != before.end() && last->second < partition.copied_bytes)
      reading.copied_bytes += static_cast<double>(partition.copied_bytes - last->second);
    reading.lag_records = bounded_sum(reading.lag_records, partition.lag.records);
  }
  readings_.push_back(reading);
  if (readings_.size() > kReadingsMax) readings_.pop_front();
}

void LagMeter::describe(LinkStatus& status, bool lists_topics) const {
  status.is_measured = is_complete_;
  if (!gap_.empty()) status.problems.push_back(gap_);
  for (const auto& [name, topic] : topics_) {
    ++status.topic_count;
    status.partition_count += topic.partitions;
    add_lag(status.lag, topic.lag);
    if (!topic.problem.empty() && status.problems.size() < kProblemsShownMax)
      status.problems.push_back(fmt::format("{}: {}", name, topic.problem));
    if (lists_topics) status.topics.push_back(topic);
  }
  if (is_complete_ && status.lag.records == 0) status.remaining_ms = 0;
  if (readings_.empty() || readings_.front().at == readings_.back().at) return;
  const Reading& last = readings_.back();
  const auto seconds_since = [&last](const Reading& one) {
    return std::chrono::duration<double>(last.at - one.at).count();
  };
  const double copied = last.copied_bytes - readings_.front().copied_bytes;
  status.bytes_per_second = static_cast<std::int64_t>(copied / seconds_since(readings_.front()));
  const Reading& peak = *std::ranges::max_element(readings_, {}, &Reading::lag_records);
  if (!is_complete_ || peak.lag_records == last.lag_records) return;
  const double periods =
      static_cast<double>(last.lag_records) / static_cast<double>(peak.lag_records - last.lag_records);
  status.remaining_ms =
      static_cast<std::int64_t>(std::min(1000 * periods * seconds_since(peak), static_cast<double>(kFigureMax)));
}

}  // namespace muir::server
