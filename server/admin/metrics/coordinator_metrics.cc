#include <algorithm>
#include <initializer_list>

#include <fmt/format.h>

#include "server/admin/metrics/writers.h"
#include "server/config/files/config_text.h"

namespace muir::server {
namespace {

constexpr std::string_view kGroupPrefix = "kafka_server_group_coordinator_metrics_";
constexpr std::string_view kOlderGroupPrefix = "kafka_coordinator_group_groupmetadatamanager_";
constexpr std::string_view kSharePrefix = "kafka_server_share_coordinator_metrics_";
constexpr std::string_view kOwnTransactionPrefix = "muir_transaction_coordinator_";

// Writes the metrics of one coordinator under one prefix.
class CoordinatorWriter {
 public:
  CoordinatorWriter(const Scrape& scrape, CoordinatorKind kind, std::string_view prefix)
      : scrape_(scrape), kind_(kind), metrics_(scrape.sample.total.coordinators[kind]), prefix_(prefix) {}

  std::string name(std::string_view end) const { return fmt::format("{}{}", prefix_, end); }
  const CoordinatorMetrics& metrics() const { return metrics_; }

  void rate(std::string_view stem, std::string_view what, std::uint64_t total) const {
    scrape_.out.gauge(name(stem) + "_rate", fmt::format("{}, recently per second.", what),
                      scrape_.recent.rate(name(stem), static_cast<double>(total)));
  }

  // The JMX exporter makes a counter only of a name that ends with "total".
  void meter(std::string_view stem, std::string_view what, CoordinatorEvent event) const {
    scrape_.out.gauge(name(stem) + "_count", fmt::format("{}, since the start.", what), metrics_.events[event]);
    rate(stem, what, metrics_.events[event]);
  }

  void average_and_maximum(std::string_view stem, std::string_view what, CoordinatorMeasure measure) const {
    const Histogram times = scrape_.recent.gain(name(stem), metrics_.measures[measure]);
    scrape_.out.gauge(name(stem) + "_avg", fmt::format("{}: the recent average.", what),
                      average_of(times) / kMicrosecondsPerMs);
    scrape_.out.gauge(name(stem) + "_max", fmt::format("{}: the recent maximum.", what),
                      maximum_of(times) / kMicrosecondsPerMs);
  }

  void write_load_times() const {
    average_and_maximum("partition_load_time", "Milliseconds to load a partition", CoordinatorMeasure::load);
  }

  void write_partitions() const {
    const CoordinatorSample::Partitions& partitions = scrape_.sample.coordinators.partitions[kind_];
    auto& family =
        scrape_.out.gauge(name("num_partitions"), "Partitions of the coordinator's topic that are led here.");
    family.add({{"state", "active"}}, partitions.active);
    family.add({{"state", "loading"}}, partitions.loading);
    family.add({{"state", "failed"}}, partitions.failed);
  }

  void write_commands() const {
    using enum CoordinatorMeasure;
    scrape_.out.gauge(name("event_queue_size"), "Commands that wait for earlier ones of their partition.",
                      metrics_.levels[CoordinatorLevel::queued_commands]);
    quantiles("event_queue_time_ms", "Wait of a command for earlier ones", queue);
    quantiles("event_processing_time_ms", "Time to decide a command and append its records", processing);
    quantiles("event_purgatory_time_ms", "Wait for the replication of a command's records", commit);
    quantiles("batch_flush_time_ms", "Time to append a batch", append);
    rate("batch_flush", "Appended batches", metrics_.measures[append].count());
  }

  void write_idle_ratio() const {
    const std::vector<ShardSample>& shards = scrape_.sample.shards;
    double sum = 0;
    for (const ShardSample& shard : shards) sum += shard.idle_ratio;
    scrape_.out.gauge(name("thread_idle_ratio_avg"), "Recent fraction of time in which the average shard is idle.",
                      sum / static_cast<double>(shards.size()));
  }

 private:
  void quantiles(std::string_view stem, std::string_view what, CoordinatorMeasure measure) const {
    constexpr std::pair<std::string_view, double> kEnds[] = {
        {"p50", 0.5}, {"p95", 0.95}, {"p99", 0.99}, {"p999", 0.999}, {"max", 1}};
    const Histogram times = scrape_.recent.gain(name(stem), metrics_.measures[measure]);
    for (const auto& [end, fraction] : kEnds) {
      scrape_.out.gauge(fmt::format("{}_{}", name(stem), end), fmt::format("{}: the recent {}.", what, end),
                        static_cast<double>(times.quantile(fraction)) / kMicrosecondsPerMs);
    }
  }

  const Scrape& scrape_;
  const CoordinatorKind kind_;
  const CoordinatorMetrics& metrics_;
  const std::string_view prefix_;
};

std::size_t groups_in(const CoordinatorSample::ByState& groups, std::string_view state) {
  const auto found = groups.find(state);
  return found == groups.end() ? 0 : found->second;
}

std::size_t all_groups(const CoordinatorSample::ByState& groups) {
  std::size_t sum = 0;
  for (const auto& [state, count] : groups) sum += count;
  return sum;
}

void write_group_counts(Exposition& out, const CoordinatorSample& sample) {
  using States = std::initializer_list<std::string_view>;
  const States classic_states = {"Empty", "PreparingRebalance", "CompletingRebalance", "Stable", "Dead"};
  auto& by_protocol = out.gauge(fmt::format("{}group_count", kGroupPrefix), "Groups that this broker coordinates.");
  const auto write = [&](std::string_view protocol, const CoordinatorSample::ByState& groups, States states) {
    by_protocol.add({{"protocol", protocol}}, all_groups(groups));
    auto& by_state = out.gauge(fmt::format("{}{}_group_count", kGroupPrefix, protocol),
                               fmt::format("Groups of the {} protocol.", protocol));
    for (const std::string_view state : states) by_state.add({{"state", state}}, groups_in(groups, state));
  };
  write("classic", sample.classic_groups, classic_states);
  write("consumer", sample.consumer_groups, {"Empty", "Assigning", "Reconciling", "Stable", "Dead"});
  write("share", sample.share_groups, {"Empty", "Stable", "Dead"});
  write("streams", sample.streams_groups, {"Empty", "NotReady", "Assigning", "Reconciling", "Stable", "Dead"});
  out.gauge(fmt::format("{}offset_count", kGroupPrefix), "Committed offsets.", sample.offsets);

  out.gauge(fmt::format("{}numoffsets", kOlderGroupPrefix), "Committed offsets.", sample.offsets);
  out.gauge(fmt::format("{}numgroups", kOlderGroupPrefix), "Classic groups.", all_groups(sample.classic_groups));
  for (const std::string_view state : classic_states) {
    out.gauge(fmt::format("{}numgroups{}", kOlderGroupPrefix, to_lower(state)),
              fmt::format("Classic groups in the state {}.", state), groups_in(sample.classic_groups, state));
  }
}

void write_group_coordinator(const Scrape& scrape) {
  using enum CoordinatorEvent;
  const CoordinatorWriter writer(scrape, CoordinatorKind::group, kGroupPrefix);
  writer.write_partitions();
  writer.write_load_times();
  writer.write_commands();
  writer.write_idle_ratio();
  writer.meter("offset_commit", "Offsets that were committed", offset_commits);
  writer.meter("offset_deletion", "Offsets that OffsetDelete has removed", offset_deletions);
  writer.meter("offset_expiration", "Offsets that have expired", offset_expirations);
  writer.meter("group_completed_rebalance", "Completed rebalances of classic groups", classic_rebalances);
  writer.meter("consumer_group_rebalance", "Rebalances of consumer groups", consumer_rebalances);
  writer.meter("share_group_rebalance", "Rebalances of share groups", share_rebalances);
  writer.meter("streams_group_rebalance", "Rebalances of streams groups", streams_rebalances);
  write_group_counts(scrape.out, scrape.sample.coordinators);
}

void write_share_coordinator(const Scrape& scrape) {
  const CoordinatorWriter writer(scrape, CoordinatorKind::share, kSharePrefix);
  writer.write_partitions();
  writer.write_load_times();
  writer.write_commands();
  writer.write_idle_ratio();
  const std::uint64_t writes = writer.metrics().measures[CoordinatorMeasure::share_write].count();
  scrape.out.counter(writer.name("write_total"), "Writes of the state of a share partition.", writes);
  writer.rate("write", "Writes of the state of a share partition", writes);
  writer.average_and_maximum("write_latency", "Milliseconds to write such a state", CoordinatorMeasure::share_write);
}

// Kafka has only the load times and the two queues.
void write_transaction_coordinator(const Scrape& scrape) {
  using enum CoordinatorLevel;
  constexpr CoordinatorKind kKind = CoordinatorKind::transaction;
  Exposition& out = scrape.out;
  const CoordinatorMetrics& metrics = scrape.sample.total.coordinators[kKind];
  CoordinatorWriter(scrape, kKind, "kafka_server_transaction_coordinator_metrics_").write_load_times();
  out.gauge("kafka_coordinator_transaction_transactionmarkerchannelmanager_unknowndestinationqueuesize",
            "Transactions that need a marker in a partition without a leader.", metrics.levels[markers_without_leader]);
  out.gauge("kafka_coordinator_transaction_transactionmarkerchannelmanager_logappendretryqueuesize",
            "Transactions that have all markers, and whose completion could not be stored yet.",
            metrics.levels[unstored_completions]);

  const CoordinatorWriter own(scrape, kKind, kOwnTransactionPrefix);
  const CoordinatorSample& sample = scrape.sample.coordinators;
  own.write_partitions();
  own.write_commands();
  out.gauge(own.name("transactional_ids"), "Transactional ids that have not expired.", sample.transactional_ids);
  out.gauge(own.name("open_transactions"), "Transactions in the state Ongoing.", sample.open_transactions);
  const std::int64_t now_ms = scrape.sample.wall_ms;
  const std::chrono::milliseconds age(now_ms - std::min(now_ms, sample.oldest_start_ms.value_or(now_ms)));
  out.gauge(own.name("oldest_open_seconds"), "Age of the oldest open transaction; 0 without any.", seconds_of(age));
  out.gauge(own.name("completing_transactions"), "Transactions that are decided and not complete.",
            metrics.levels[completions]);
  auto& completed = out.counter(own.name("completed_total"), "Transactions that were committed or aborted.");
  completed.add({{"result", "commit"}}, metrics.events[CoordinatorEvent::committed_transactions]);
  completed.add({{"result", "abort"}}, metrics.events[CoordinatorEvent::aborted_transactions]);
}

}  // namespace

bool needs_coordinator_sample(const Exposition& out) {
  return out.wants(kGroupPrefix) || out.wants(kOlderGroupPrefix) || out.wants(kSharePrefix) ||
         out.wants(kOwnTransactionPrefix);
}

void write_coordinator_metrics(const Scrape& scrape) {
  write_group_coordinator(scrape);
  write_share_coordinator(scrape);
  write_transaction_coordinator(scrape);
}

}  // namespace muir::server
