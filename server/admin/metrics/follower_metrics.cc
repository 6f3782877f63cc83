#include <algorithm>
#include <map>
#include <optional>

#include <fmt/format.h>

#include "server/admin/metrics/writers.h"

namespace muir::server {
namespace {

// Each shard can have a fetcher for each leader, as each of Kafka's num.replica.fetchers has.
Labels fetcher_labels(std::size_t shard, NodeId leader) {
  return {{"clientId", fmt::format("ReplicaFetcherThread-{}-{}", shard, leader.value)}};
}

void write_fetcher_totals(const Scrape& scrape) {
  std::int64_t lag_max = 0;
  std::size_t failed = 0;
  std::optional<double> rate_min;
  for (const ShardSample& shard : scrape.sample.shards) {
    for (const auto& [leader, fetcher] : shard.metrics.fetchers) {
      for (const FetcherMetrics::Lag& lag : fetcher.lags) lag_max = std::max(lag_max, lag.records);
      failed += fetcher.failed_partitions;
      const double rate = scrape.recent.rate(fmt::format("fetches {} {}", shard.name, leader.value),
                                             static_cast<double>(fetcher.fetches));
      rate_min = std::min(rate_min.value_or(rate), rate);
    }
  }
  const auto gauge = [&](std::string_view end, std::string_view help, auto value) {
    scrape.out.gauge(fmt::format("kafka_server_replicafetchermanager_{}", end), help)
        .add({{"clientId", "Replica"}}, value);
  };
  gauge("maxlag", "The most records that a follower here is behind its leader.", lag_max);
  gauge("minfetchrate", "The fewest fetches from any leader, recently per second.", rate_min.value_or(0));
  gauge("failedpartitionscount", "Followers that failed to append the last records of their leader.", failed);
  gauge("deadthreadcount", kNoThreads, 0);
}

void write_fetcher_traffic(const Scrape& scrape, const std::string& listener) {
  const Sample& sample = scrape.sample;
  auto& bytes = scrape.out.counter("kafka_server_fetcherstats_bytes_total", "Bytes of records fetched from a leader.");
  auto& requests = scrape.out.counter("kafka_server_fetcherstats_requests_total", "Fetches from a leader.");
  for (std::size_t shard = 0; shard < sample.shards.size(); ++shard) {
    for (const auto& [leader, fetcher] : sample.shards[shard].metrics.fetchers) {
      const BrokerRegistration* const broker = sample.image->cluster.broker(leader);
      const NodeEndpoint* const endpoint = broker == nullptr ? nullptr : broker->listener(listener);
      if (endpoint == nullptr) continue;
      const Labels labels = fetcher_labels(shard, leader)
                                .with("brokerHost", endpoint->host)
                                .with("brokerPort", fmt::to_string(endpoint->port));
      bytes.add(labels, fetcher.bytes);
      requests.add(labels, fetcher.fetches);
    }
  }
}

void write_follower_lags(const Sample& sample, Exposition& out) {
  auto& family = out.gauge("kafka_server_fetcherlagmetrics_consumerlag",
                           "Records that a follower was behind the high watermark of its leader at its last fetch.");
  std::map<std::pair<Uuid, PartitionId>, std::int64_t> lags;
  for (const ShardSample& shard : sample.shards) {
    for (const auto& [leader, fetcher] : shard.metrics.fetchers) {
      for (const FetcherMetrics::Lag& lag : fetcher.lags) lags[{lag.topic_id, lag.partition}] = lag.records;
    }
  }
  for (const PartitionSample& one : sample.broker->partitions) {
    if (one.is_leader || one.leader == kNoNode) continue;
    const Labels of_topic = fetcher_labels(one.shard, one.leader).with("topic", one.topic);
    const auto lag = lags.find({one.topic_id, one.partition});
    family.add(of_topic.with("partition", fmt::to_string(one.partition.value)), lag == lags.end() ? 0 : lag->second);
  }
}

}  // namespace

void write_follower_metrics(const Scrape& scrape, const std::string& inter_broker_listener) {
  write_fetcher_totals(scrape);
  write_fetcher_traffic(scrape, inter_broker_listener);
  if (scrape.detail == SeriesDetail::partitions) write_follower_lags(scrape.sample, scrape.out);
}

}  // namespace muir::server
