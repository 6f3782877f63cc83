#include <algorithm>
#include <functional>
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

using Commits = std::vector<std::pair<std::int32_t, std::int64_t>>;

// Computes the figures of a group in a topic, in a time that depends only on its commits.  Sums are not integers,
// because clients commit any number.
class GroupFigures {
 public:
  using Value = std::optional<double>;  // Without a value there is no series.

  explicit GroupFigures(BrokerSample broker) : broker_(std::move(broker)) {
    for (const auto& [topic, ranges] : broker_.ranges)
      for (const auto& [index, range] : ranges.known) stored_[topic] += static_cast<double>(range.lag_at(0));
  }

  void add_offsets(Exposition::Family& family) const {
    for_each_topic([&](const Labels& labels, const std::string&, const Commits& commits) {
      for (const auto& [index, offset] : commits) family.add(labels.with("partition", fmt::to_string(index)), offset);
    });
  }

  void add_lags(Exposition::Family& family) const {
    for_each_topic([&](const Labels& labels, const std::string& topic, const Commits& commits) {
      for (const auto& [index, offset] : commits)
        if (const auto* const range = offset < 0 ? nullptr : broker_.range_of(topic, index))
          family.add(labels.with("partition", fmt::to_string(index)), range->lag_at(offset));
    });
  }

  // The series has the oldest partition with a commit.  It is absent if that may be one whose age is not known.
  void add_seconds(Exposition::Family& family) const {
    for_each_topic([&](const Labels& labels, const std::string& topic, const Commits& commits) {
      double oldest = 0;
      bool is_whole = !commits.empty();
      for (const auto& [index, offset] : commits) {
        const auto* const range = offset < 0 ? nullptr : broker_.range_of(topic, index);
        const Value seconds = range == nullptr ? Value() : seconds_at({topic, index}, *range, offset);
        is_whole = is_whole && seconds;
        oldest = std::max(oldest, seconds.value_or(0));
      }
      if (is_whole || oldest > 0) family.add(labels, oldest);
    });
  }

  struct ShareValues {
    Value start_offset, lag, seconds;
  };

  void add_shares(Exposition::Family& family, Value ShareValues::* wanted) const {
    for (const SharePartitionSample& share : broker_.share_partitions) {
      const auto& [topic, index] = share.partition;
      ShareValues values{.start_offset = static_cast<double>(share.start_offset)};
      if (const auto* const range = broker_.range_of(topic, index)) {
        values.lag = static_cast<double>(std::max<std::int64_t>(range->lag_at(share.start_offset) - share.finished, 0));
        values.seconds = values.lag == 0 ? 0 : seconds_at(share.partition, *range, share.start_offset);
      }
      if (values.*wanted)
        family.add({{"consumergroup", share.group_id}, {"topic", topic}, {"partition", fmt::to_string(index)}},
                   *(values.*wanted));
    }
  }

  struct Sums {
    Value offsets, lag, lag_without_commit, unknown_partitions;
  };

  void add_sums(Exposition::Family& family, Value Sums::* figure) const {
    for_each_topic([&](const Labels& labels, const std::string& topic, const Commits& commits) {
      if (const Value value = sums_of(topic, commits).*figure) family.add(labels, *value);
    });
  }

 private:
  template <class Visit>
  void for_each_topic(const Visit& visit) const {
    for (const auto& [group_id, group] : broker_.groups)
      for (const auto& [topic, commits] : group.offsets)
        visit(Labels{{"consumergroup", group_id}, {"topic", topic}}, topic, commits);
  }

  Value seconds_at(const TopicAndPartition& partition, const TopicRanges::Range& range, std::int64_t offset) const {
    const operations::Figure age = broker_.lag_ages.seconds_of(
        {broker_.prefix_in_lag_ages + partition.first, partition.second}, range.first_unread(offset));
    return age.state() == operations::Figure::State::unknown ? Value() : static_cast<double>(age.value());
  }

  Sums sums_of(const std::string& topic, const Commits& commits) const {
    Sums sums;
    double lag = 0, stored_with_commit = 0;
    std::size_t with_commit = 0;
    for (const auto& [index, offset] : commits) {
      if (offset < 0) continue;
      sums.offsets = sums.offsets.value_or(0) + static_cast<double>(offset);
      const auto* const range = broker_.range_of(topic, index);
      if (range == nullptr) continue;
      ++with_commit;
      lag += static_cast<double>(range->lag_at(offset));
      stored_with_commit += static_cast<double>(range->lag_at(0));
    }
    const auto ranges = broker_.ranges.find(topic);
    if (ranges == broker_.ranges.end()) return sums;
    const std::size_t known = ranges->second.known.size(), all = ranges->second.partition_count;
    if (known < all) sums.unknown_partitions = static_cast<double>(all - known);
    if (with_commit < known) sums.lag_without_commit = stored_.at(topic) - stored_with_commit;
    if (known > 0) sums.lag = lag + sums.lag_without_commit.value_or(0);
    return sums;
  }

  BrokerSample broker_;
  std::map<std::string, double> stored_;  // The offsets in the known ranges of each topic.
};

}  // namespace

void write_offset_metrics(Exposition& out, BrokerSample broker, SeriesDetail detail) {
  if (detail == SeriesDetail::partitions) write_offsets(out, broker);
  auto& members = out.gauge("kafka_consumergroup_members", "Members of a group.");
  for (const auto& [group_id, group] : broker.groups) members.add({{"consumergroup", group_id}}, group.members);
  const auto figures = std::make_shared<const GroupFigures>(std::move(broker));
  const auto by_partition = [&](std::string_view name, std::string_view help, auto add) {
    if (detail != SeriesDetail::partitions) return static_cast<void>(out.gauge(name, help));
    out.large_gauge(name, help, std::bind_front(add, figures));
  };
  using Sums = GroupFigures::Sums;
  const auto by_topic = [&](std::string_view name, std::string_view help, GroupFigures::Value Sums::* figure) {
    out.large_gauge(name, help, [=](Exposition::Family& family) { figures->add_sums(family, figure); });
  };
  by_partition("kafka_consumergroup_current_offset", "The committed offset of a group.", &GroupFigures::add_offsets);
  by_topic("kafka_consumergroup_current_offset_sum", "The sum of a group's offsets in a topic.", &Sums::offsets);
  by_partition("kafka_consumergroup_lag", "Stored records between the committed offset and the high watermark.",
               &GroupFigures::add_lags);
  by_topic("kafka_consumergroup_lag_sum", "The lag of a group in all partitions of a topic.", &Sums::lag);
  by_topic("muir_consumergroup_lag_without_commit",
           "The part of a group's lag in partitions for which it has no offset.", &Sums::lag_without_commit);
  by_topic("muir_consumergroup_unknown_partitions",
           "Partitions that a group's lag lacks, because no leader has responded.", &Sums::unknown_partitions);
  out.large_gauge("muir_consumergroup_lag_seconds",
                  "The age of a group's oldest unread record in a topic, rounded down to a step, and at most an hour.",
                  std::bind_front(&GroupFigures::add_seconds, figures));
  using Share = GroupFigures::ShareValues;
  const auto of_shares = [&](std::string_view name, std::string_view help, GroupFigures::Value Share::* value) {
    by_partition(name, help, [value](const auto& all, Exposition::Family& family) { all->add_shares(family, value); });
  };
  of_shares("muir_consumergroup_share_start_offset", "The first offset that a share group has not finished.",
            &Share::start_offset);
  of_shares("muir_consumergroup_share_lag", "Stored records that a share group has not finished.", &Share::lag);
  of_shares("muir_consumergroup_share_lag_seconds", "The age of the oldest of them, in the same steps.",
            &Share::seconds);
}

void write_cluster_metrics(const Scrape& scrape) {
  write_cluster(scrape.out, *scrape.sample.image, scrape.sample.quorum.is_active_controller, scrape.detail);
}

}  // namespace muir::server
