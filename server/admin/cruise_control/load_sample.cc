#include "server/admin/cruise_control/load_sample.h"

#include <algorithm>
#include <ctime>

#include "server/admin/metrics/metric_sources.h"
#include "server/broker/services/broker_services.h"
#include "server/config/machine/processors.h"
#include "server/metadata/publishing/metadata_cache.h"
#include "server/runtime/yield_to_loop.h"

namespace muir::server::cruise_control {
namespace {

std::chrono::nanoseconds time_of(clockid_t clock) {
  timespec time{};
  ::clock_gettime(clock, &time);
  return std::chrono::seconds(time.tv_sec) + std::chrono::nanoseconds(time.tv_nsec);
}

Task<void> read_image(const Services& services, MetadataImagePtr& image) {
  image = services.metadata.image();
  co_return;
}

void list_replicas(const MetadataImage& image, NodeId self, const LoadSample& before, LoadSample& sample) {
  for (const auto& [id, topic] : image.topics.by_id()) {
    std::vector<LoadSample::Replica> replicas;
    for (const auto& [index, partition] : topic->partitions)
      if (std::ranges::count(partition->replicas, self) > 0) replicas.push_back({index, std::nullopt});
    if (!replicas.empty() || before.topics.contains(id))
      sample.topics[id] = {topic->name.name, {}, std::move(replicas)};
  }
}

void add_totals(const ShardMetrics& metrics, LoadSample& sample) {
  sample.events += metrics.events;
  sample.unsent_responses += metrics.levels[Level::unsent_responses];
  sample.flushes += metrics.measures[Measure::log_flush];
  sample.all_topics += metrics.all_topics;
  for (const auto& [kind, requests] : metrics.requests) {
    sample.queued_microseconds += requests.measures[RequestMeasure::request_queue].sum();
    const auto api = static_cast<wire::ApiKey>(kind.api_key);
    if (api == wire::ApiKey::PRODUCE) sample.requests[0] += requests;
    if (api == wire::ApiKey::FETCH) sample.requests[kind.is_from_follower ? 2 : 1] += requests;
  }
}

// Walks the sample and not the shard's own tables, which may change while it yields.
Task<void> add_shard(HostedReplicas& replicas, std::size_t shard, LoadSample& sample) {
  const ShardMetrics& metrics = *shard_metrics();
  add_totals(metrics, sample);
  sample.shard_cpu += Shard::current()->thread_time() / std::ssize(replicas.shards());
  TurnBudget budget;
  for (auto& [id, topic] : sample.topics) {
    if (budget.is_spent(1)) co_await budget.next();
    if (const auto counted = metrics.topics.find(id); counted != metrics.topics.end()) topic.counts += counted->second;
    for (LoadSample::Replica& replica : topic.replicas) {
      if (budget.is_spent(1)) co_await budget.next();
      const PartitionKey key{id, replica.partition};
      if (replicas.shard_index(key) != shard) continue;
      const auto partition = replicas.on(shard).get(key);
      if (partition && !(*partition)->is_stopped()) replica.size_bytes = (*partition)->log().size_bytes();
    }
  }
}

}  // namespace

LoadSample sample_load(const MetricSources& sources, const LoadSample& before) {
  const Services& services = sources.services;
  LoadSample sample;
  MetadataImagePtr image;
  sources.run_on(*services.shards.front(), [&] { return read_image(services, image); });
  list_replicas(*image, services.config.node_id, before, sample);
  sample.cpu_limit = cpu_limit("", usable_processors());
  sample.time = services.clock.now();
  sample.wall_ms = services.clock.wall_ms();
  sample.process_cpu = time_of(CLOCK_PROCESS_CPUTIME_ID);
  HostedReplicas& replicas = services.get<BrokerServices>().replicas;
  for (std::size_t shard = 0; shard < services.shards.size(); ++shard)
    sources.run_on(*services.shards[shard], [&] { return add_shard(replicas, shard, sample); });
  return sample;
}

}  // namespace muir::server::cruise_control
