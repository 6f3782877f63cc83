#include <algorithm>
#include <map>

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

void write_groups(Exposition& out, const BrokerSample& broker, SeriesDetail detail) {
  const bool has_partitions = detail == SeriesDetail::partitions;
  auto& members = out.gauge("kafka_consumergroup_members", "Members of a group.");
  auto& offsets = out.gauge("kafka_consumergroup_current_offset", "The committed offset of a group.");
  auto& offset_sums = out.gauge("kafka_consumergroup_current_offset_sum", "The sum of a group's offsets in a topic.");
  auto& lags = out.gauge("kafka_consumergroup_lag", "Records between the committed offset and the high watermark.");
  auto& lag_sums = out.gauge("kafka_consumergroup_lag_sum", "The sum of a group's lags in a topic.");
  for (const auto& [group_id, group] : broker.groups) {
    const Labels of_group{{"consumergroup", group_id}};
    members.add(of_group, group.members);
    std::map<std::string_view, double> offset_sum, lag_sum;  // Clients commit any number: integers could overflow.
    for (const auto& [key, offset] : group.offsets) {
      Labels labels;
      if (has_partitions) {
        labels = of_group.with("topic", key.first).with("partition", fmt::to_string(key.second));
        offsets.add(labels, offset);
      }
      const auto end = broker.high_watermarks.find(key);
      if (offset < 0) continue;
      offset_sum[key.first] += static_cast<double>(offset);
      if (end == broker.high_watermarks.end()) continue;
      const std::int64_t lag = end->second > offset ? end->second - offset : 0;
      if (has_partitions) lags.add(labels, lag);
      lag_sum[key.first] += static_cast<double>(lag);
    }
    for (const auto& [topic, sum] : offset_sum) offset_sums.add(of_group.with("topic", topic), sum);
    for (const auto& [topic, sum] : lag_sum) lag_sums.add(of_group.with("topic", topic), sum);
  }
}

}  // namespace

void write_offset_metrics(Exposition& out, const BrokerSample& broker, SeriesDetail detail) {
  if (detail == SeriesDetail::partitions) write_offsets(out, broker);
  write_groups(out, broker, detail);
}

void write_lag_metrics(const Scrape& scrape) {
  const Sample& sample = scrape.sample;
  if (sample.is_controller) write_cluster(scrape.out, *sample.image, sample.quorum.is_active_controller, scrape.detail);
  if (sample.broker) write_offset_metrics(scrape.out, *sample.broker, scrape.detail);
}

}  // namespace muir::server
