#include "server/admin/metrics/tenant_scrape.h"

#include <utility>

#include "server/admin/metrics/broker_sample.h"
#include "server/admin/metrics/quota_metrics.h"
#include "server/admin/metrics/tenant_metrics.h"
#include "server/admin/metrics/writers.h"
#include "server/broker/services/broker_services.h"
#include "server/metadata/publishing/metadata_cache.h"
#include "server/tenancy/quota/client_quota_manager.h"
#include "server/tenancy/quota/tenant_budget.h"
#include "server/tenancy/tenant/owned_topics.h"

namespace muir::server {
namespace {

// The values of a tenant's scrape, with stored names.
struct ViewSample {
  TenantSample usage;
  std::shared_ptr<TenantBudget> budget;
  CpuAccountPtr account;

  MetadataImagePtr image;  // Null in a proxy, which has none of the following.
  std::vector<const TopicImage*> topics;
  std::vector<TopicMetrics> traffic;  // For each of them.
  BrokerSample broker;
};

Task<void> begin_view(const Services& services, const Tenant& tenant, ViewSample& sample) {
  sample.usage = sample_tenant(services, tenant);
  sample.budget = services.quotas.budget_of(tenant);
  sample.account = CpuAccount::create(CpuAccount::WakeUps::not_charged, sample.budget);
  if (services.has<BrokerServices>()) sample.image = services.metadata.image();
  co_return;
}

Task<void> add_traffic(ViewSample& sample) {
  const auto& counted = shard_metrics()->topics;
  TurnBudget budget;
  for (std::size_t i = 0; i < sample.topics.size(); ++i) {
    if (budget.is_spent(1)) co_await budget.next();
    if (const auto found = counted.find(sample.topics[i]->id); found != counted.end())
      sample.traffic[i] += found->second;
  }
}

Task<void> sample_view(const MetricSources& sources, const TenantView& view, bool wants_groups, ViewSample& sample) {
  CpuAccount::enter(sample.account);
  const auto add = [&sample] { return add_traffic(sample); };
  for (Shard* const shard : sources.services.shards) co_await call(*shard, add);
  co_await sample_topics(sources.services, *sample.image, sample.topics, sample.broker);
  if (wants_groups) co_await sample_groups(sources, sample.image, sample.broker, &view);
  CpuAccount::flush();
}

BrokerSample with_client_names(const Tenant& tenant, BrokerSample stored) {
  const auto name = [&tenant](std::string_view text) { return std::string(tenant.to_client(text)); };
  BrokerSample result{.partitions = std::move(stored.partitions),
                      .share_partitions = std::move(stored.share_partitions),
                      .lag_ages = std::move(stored.lag_ages),
                      .prefix_in_lag_ages = tenant.prefix()};
  for (SharePartitionSample& share : result.share_partitions) {
    share.group_id = name(share.group_id);
    share.partition.first = name(share.partition.first);
  }
  for (auto& [topic, ranges] : stored.ranges) result.ranges[name(topic)] = std::move(ranges);
  for (PartitionSample& partition : result.partitions) partition.topic = name(partition.topic);
  for (auto& [id, group] : stored.groups) {
    GroupSample& renamed = result.groups[name(id)];
    renamed.members = group.members;
    for (auto& [topic, offsets] : group.offsets) renamed.offsets[name(topic)] = std::move(offsets);
  }
  return result;
}

void scrape_topics_and_groups(const MetricSources& sources, const TenantView& view, ViewSample& sample,
                              Exposition& out) {
  sample.topics = topics_with_prefix(*sample.image, view.tenant.prefix());
  std::erase_if(sample.topics, [&view](const TopicImage* topic) { return !view.shows_topic(topic->name.name); });
  sample.traffic.resize(sample.topics.size());
  const bool wants_groups =
      out.wants("kafka_consumergroup_") || out.wants("muir_consumergroup_") || out.wants("muir_groups_truncated");
  sources.run_on(*sources.services.shards.front(), [&] { return sample_view(sources, view, wants_groups, sample); });

  TopicTraffic traffic;
  traffic.reserve(sample.topics.size());
  for (std::size_t i = 0; i < sample.topics.size(); ++i)
    traffic.emplace_back(view.tenant.to_client(sample.topics[i]->name.name), &sample.traffic[i]);
  write_topic_traffic(out, traffic, nullptr);
  out.gauge("muir_groups_truncated", "1 if groups are left out because their series are too large.",
            sample.broker.lacks_groups);
  BrokerSample broker = with_client_names(view.tenant, std::move(sample.broker));
  const SeriesDetail detail = series_detail_of(sources.services.config);
  // DescribeLogDirs has the sizes only for those who may describe the cluster.
  if (detail == SeriesDetail::partitions) write_partition_metrics(out, broker.partitions, view.shows_usage());
  write_offset_metrics(out, std::move(broker), detail);
  out.fill_large_gauges();  // Their size is limited, and their CPU time counts for the tenant.
}

}  // namespace

std::chrono::nanoseconds scrape_for_tenant(const MetricSources& sources, const TenantView& view, Exposition& out) {
  const Services& services = sources.services;
  const auto began = CpuAccount::thread_time();
  ViewSample sample;
  sources.run_on(*services.shards.front(), [&] { return begin_view(services, view.tenant, sample); });
  if (view.shows_usage()) write_tenant_metrics(out, {sample.usage}, sample.image.get(), MetricsReader::the_tenant);
  if (sample.image) scrape_topics_and_groups(sources, view, sample, out);
  if (wants_quota_metrics(out) && view.shows_quotas()) {
    const QuotaReadings readings = read_quotas(sources, sample.budget->client_quotas, sample.account);
    if (!readings.is_empty()) write_quota_metrics(out, readings);
  }
  const auto time = sample.account->take() + (CpuAccount::thread_time() - began);
  sample.budget->charge(time, services.clock.now());
  return time + sample.account->take_jobs();  // The pool has charged these.
}

}  // namespace muir::server
