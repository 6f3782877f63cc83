#include <algorithm>
#include <memory>
#include <optional>

#include <fmt/format.h>

#include "server/admin/metrics/writers.h"

// The names of kafka_exporter.  Exactly one node of a cluster writes each series: the active controller, the leader of
// the partition, or the coordinator of the group.
namespace muir::server {
namespace {

void write_cluster(Exposition& out, const MetadataImage& image, bool is_active_controller, SeriesDetail detail) {
  auto& brokers = out.gauge("kafka_brokers", "Brokers that are not fenced.");
  auto& partitions = out.gauge("kafka_topic_partitions", "Partitions of a topic.");
  auto& leader = out.gauge("kafka_topic_partition_leader", "The leader of a partition, or -1.");
  auto& is_preferred = out.gauge("kafka_topic_partition_leader_is_preferred", "1 if the preferred replica leads.");
  auto& replicas = out.gauge("kafka_topic_partition_replicas", "Replicas of a partition.");
  auto& in_sync = out.gauge("kafka_topic_partition_in_sync_replica", "Replicas of a partition that are in sync.");
  auto& lacks_replica = out.gauge("kafka_topic_partition_under_replicated_partition", "1 if a replica is not in sync.");
  if (!is_active_controller) return;
  brokers.add(
      {}, std::ranges::count_if(image.cluster.brokers(), [](const auto& entry) { return !entry.second->is_fenced; }));
  for (const auto& [topic_id, topic] : image.topics.by_id()) {
    const Labels of_topic{{"topic", topic->name.name}};
    partitions.add(of_topic, topic->partitions.size());
    if (detail != SeriesDetail::partitions) continue;
    for (const auto& [index, partition] : topic->partitions) {
      const Labels labels = of_topic.with("partition", fmt::to_string(index.value));
      leader.add(labels, partition->leader.value);
      is_preferred.add(labels, partition->has_preferred_leader());
      replicas.add(labels, partition->replicas.size());
      in_sync.add(labels, partition->isr.size());
      lacks_replica.add(labels, partition->isr.size() < partition->replicas.size());
    }
  }
}

void write_offsets(Exposition& out, const BrokerSample& broker) {
  auto& current = out.gauge("kafka_topic_partition_current_offset", "The high watermark of a partition.");
  auto& oldest = out.gauge("kafka_topic_partition_oldest_offset", "The first offset of a partition.");
  for (const PartitionSample& partition : broker.partitions) {
    if (!partition.is_leader) continue;
    const Labels labels{{"topic", partition.topic}, {"partition", fmt::to_string(partition.partition.value)}};
    current.add(labels, partition.high_watermark.value);
    oldest.add(labels, partition.log_start.value);
  }
}

// Returns the value of one committed offset in a series, or nothing if it has none.
using OffsetValue = std::optional<std::int64_t> (*)(const BrokerSample&, const TopicAndPartition&, std::int64_t offset);

std::optional<std::int64_t> offset_of(const BrokerSample&, const TopicAndPartition&, std::int64_t offset) {
  return offset;
}

std::optional<std::int64_t> lag_of(const BrokerSample& broker, const TopicAndPartition& key, std::int64_t offset) {
  const auto end = broker.high_watermarks.find(key);
  if (offset < 0 || end == broker.high_watermarks.end()) return std::nullopt;
  return end->second > offset ? end->second - offset : 0;
}

// Adds a series for each partition of each group, or one for each topic with the sum of the values from 0 on.
void add_series(Exposition::Family& family, const BrokerSample& broker, OffsetValue value_of, SeriesDetail detail) {
  for (const auto& [group_id, group] : broker.groups) {
    for (const auto& [topic, offsets] : group.offsets) {
      const Labels labels{{"consumergroup", group_id}, {"topic", topic}};
      TopicAndPartition key{topic, 0};
      std::optional<double> sum;  // Clients commit any number: integers could overflow.
      for (const auto& [index, offset] : offsets) {
        key.second = index;
        const auto value = value_of(broker, key, offset);
        if (value && detail == SeriesDetail::partitions)
          family.add(labels.with("partition", fmt::to_string(index)), *value);
        if (value && *value >= 0) sum = sum.value_or(0) + static_cast<double>(*value);
      }
      if (sum && detail == SeriesDetail::topics) family.add(labels, *sum);
    }
  }
}

}  // namespace

void write_offset_metrics(Exposition& out, BrokerSample broker, SeriesDetail detail) {
  if (detail == SeriesDetail::partitions) write_offsets(out, broker);
  auto& members = out.gauge("kafka_consumergroup_members", "Members of a group.");
  for (const auto& [group_id, group] : broker.groups) members.add({{"consumergroup", group_id}}, group.members);
  const auto kept = std::make_shared<const BrokerSample>(std::move(broker));
  const auto gauge = [&](std::string_view name, std::string_view help, OffsetValue value_of, SeriesDetail unit) {
    if (unit > detail) return static_cast<void>(out.gauge(name, help));
    out.large_gauge(name, help, [=](Exposition::Family& family) { add_series(family, *kept, value_of, unit); });
  };
  gauge("kafka_consumergroup_current_offset", "The committed offset of a group.", offset_of, SeriesDetail::partitions);
  gauge("kafka_consumergroup_current_offset_sum", "The sum of a group's offsets in a topic.", offset_of,
        SeriesDetail::topics);
  gauge("kafka_consumergroup_lag", "Records between the committed offset and the high watermark.", lag_of,
        SeriesDetail::partitions);
  gauge("kafka_consumergroup_lag_sum", "The sum of a group's lags in a topic.", lag_of, SeriesDetail::topics);
}

void write_cluster_metrics(const Scrape& scrape) {
  write_cluster(scrape.out, *scrape.sample.image, scrape.sample.quorum.is_active_controller, scrape.detail);
}

}  // namespace muir::server
