#include "server/admin/metrics/metrics_collector.h"

#include <algorithm>
#include <ctime>
#include <utility>

#include "server/admin/metrics/broker_sample.h"
#include "server/admin/metrics/certificate_metrics.h"
#include "server/admin/metrics/link_metrics.h"
#include "server/admin/metrics/quota_metrics.h"
#include "server/admin/metrics/tenant_metrics.h"
#include "server/admin/metrics/tenant_scrape.h"
#include "server/admin/metrics/tiering_metrics.h"
#include "server/admin/metrics/writers.h"
#include "server/broker/services/broker_services.h"
#include "server/kraft/channel/node_services.h"
#include "server/kraft/controller/controller.h"
#include "server/kraft/quorum/metadata_quorum.h"
#include "server/metadata/image/changed_partitions.h"
#include "server/metadata/publishing/metadata_publisher.h"
#include "server/net/server.h"
#include "server/proxy/proxy_services.h"
#include "server/replica/fetching/fetcher.h"
#include "server/runtime/cpu_account.h"
#include "server/tenancy/quota/client_quota_manager.h"

namespace muir::server {
namespace {

// Clients choose these names.  Beyond the limits, their connections count as those of "other".
constexpr std::size_t kSoftwareKindsMax = 100;
constexpr std::size_t kSoftwareBytesMax = 128;

Task<void> attach_here(ShardMetrics& metrics) {
  ShardMetrics::current = &metrics;
  metrics.polled_at = Shard::current()->clock().now();
  co_return;
}

// A request may count a topic after its deletion.  Such entries are searched when there are more entries than topics.
Task<void> forget_deleted_topics(const MetadataImage& image, const MetadataChanges& changes) {
  const auto is_deleted = [&image](const auto& entry) { return image.topics.find(entry.first) == nullptr; };
  auto& topics = shard_metrics()->topics;
  for (const auto& [id, name] : changes.deleted_topics) topics.erase(id);
  if (changes.is_snapshot || topics.size() > image.topics.size()) std::erase_if(topics, is_deleted);
  std::erase_if(shard_metrics()->uncleanable, is_deleted);
  co_return;
}

void count_software(const Session& session, ShardSample& sample) {
  auto kind = std::tuple(session.listener_name, session.client_software_name, session.client_software_version);
  const bool fits = session.client_software_name.size() + session.client_software_version.size() <= kSoftwareBytesMax &&
                    (sample.software.size() < kSoftwareKindsMax || sample.software.contains(kind));
  if (!fits) kind = {session.listener_name, "other", "other"};
  ++sample.software[kind];
}

void add_to_total(ShardSample& shard, ShardMetrics& total, RecentValues& recent) {
  const ShardMetrics& metrics = shard.metrics;
  total.events += metrics.events;
  total.levels += metrics.levels;
  total.measures += metrics.measures;
  total.all_topics += metrics.all_topics;
  total.coordinators += metrics.coordinators;
  for (const auto& [key, upstream] : metrics.upstreams) total.upstreams[key] += upstream;
  for (const auto& [kind, requests] : metrics.requests) total.requests[kind] += requests;
  for (const auto& [topic_id, counts] : metrics.topics) total.topics[topic_id] += counts;
  shard.idle_ratio = std::max(0.0, 1 - recent.rate("cpu " + shard.name, seconds_of(shard.cpu_time)));
}

}  // namespace

MetricsCollector::MetricsCollector(MetricSources sources)
    : sources_(std::move(sources)),
      began_(sources_.services.clock.now()),
      shards_(sources_.services.shards),
      recent_(began_) {
  if (Shard* const listeners = sources_.net.listener_shard()) shards_.push_back(listeners);
  if (sources_.services.has<NodeServices>()) shards_.push_back(&sources_.services.get<NodeServices>().controller_shard);
  metrics_.resize(shards_.size());
  for (std::size_t i = 0; i < sources_.services.shards.size(); ++i) {
    for (const Endpoint& listener : sources_.services.config.listeners) metrics_[i].listener(listener.listener_name);
  }
}

void MetricsCollector::attach() {
  for (std::size_t i = 0; i < shards_.size(); ++i)
    sources_.run_on(*shards_[i], [this, i] { return attach_here(metrics_[i]); });
}

void MetricsCollector::set_readable(bool is_readable) {
  tenant_scrapes_.set_open(is_readable);
  const std::lock_guard lock(scraping_);
  is_readable_ = is_readable;
}

MetadataImagePtr MetricsCollector::image() const {
  const std::lock_guard lock(image_mutex_);
  return image_;
}

void MetricsCollector::count_elections(const MetadataImage& before, const MetadataImage& after,
                                       const MetadataChanges& changes) {
  for (const Uuid& topic_id : changes.changed_topics) {
    const TopicImage* const topic = after.topics.find(topic_id);
    if (topic == nullptr) continue;
    for (const auto& [index, old, partition] : changed_partitions(before.topics.find(topic_id), *topic)) {
      if (old == nullptr || !partition->has_leader() || std::ranges::count(old->isr, partition->leader) > 0) continue;
      // The end of a reassignment can put a new replica into the ISR and elect it in one record.
      if (std::ranges::count(old->adding_replicas, partition->leader) > 0) continue;
      ++(std::ranges::count(old->elr, partition->leader) > 0 ? eligible_leader_elections_ : unclean_elections_);
    }
  }
}

Task<void> MetricsCollector::apply(MetadataImagePtr image, const MetadataChanges& changes) {
  if (image_ && sources_.controller != nullptr) count_elections(*image_, *image, changes);
  {
    const std::lock_guard lock(image_mutex_);
    image_ = image;
  }
  if (changes.deleted_topics.empty() && !changes.is_snapshot) co_return;
  const auto forget = [&image, &changes] { return forget_deleted_topics(*image, changes); };
  for (Shard* const shard : sources_.services.shards) co_await call(*shard, forget);
}

Task<void> MetricsCollector::sample_shard(std::size_t index, ShardSample& sample) {
  const Services& services = sources_.services;
  sample.name = shards_[index]->name();
  sample.metrics = metrics_[index];
  sample.cpu_time = shards_[index]->thread_time();
  if (index >= services.shards.size() && shards_[index] != sources_.net.listener_shard()) co_return;
  sample.request_bytes = sources_.net.request_bytes(index);
  sources_.net.visit_sessions(index, [&sample](const Session& session) { count_software(session, sample); });
  if (!services.has<BrokerServices>() || index >= services.shards.size()) co_return;
  const FetchSessionCache& sessions = services.get<BrokerServices>().fetcher.sessions(index);
  sample.fetch_sessions = sessions.size();
  sample.fetch_session_partitions = sessions.partitions();
  sample.fetch_session_evictions = sessions.evictions();
}

Task<void> MetricsCollector::sample_quorum(Sample& sample) {
  const Services& services = sources_.services;
  co_await sample_shard(shards_.size() - 1, sample.controller_shard.emplace());
  MetadataQuorum& quorum = services.get<NodeServices>().quorum;
  const auto voters_offset = quorum.voters_offset();
  sample.quorum = {.description = quorum.describe(),
                   .log_end = quorum.log_end_offset(),
                   .is_active_controller = quorum.is_leader(),
                   .has_uncommitted_voters = voters_offset && *voters_offset >= quorum.high_watermark(),
                   .ignores_static_voters = voters_offset && !services.config.controller_quorum_voters.empty(),
                   .kraft_version = quorum.kraft_version()};
  if (sources_.controller == nullptr || !quorum.is_leader()) co_return;
  for (const auto& [id, broker] : sources_.controller->heartbeats().brokers()) {
    if (!broker.last_contact) continue;
    sample.quorum.heartbeat_ages[id] =
        std::chrono::floor<std::chrono::milliseconds>(services.clock.now() - *broker.last_contact);
  }
}

Task<void> MetricsCollector::take(Sample& sample, const Exposition& out) {
  const Services& services = sources_.services;
  sample.shards.resize(services.shards.size());
  for (std::size_t i = 0; i < services.shards.size(); ++i) {
    const auto at_home = [&] { return sample_shard(i, sample.shards[i]); };
    co_await call(*shards_[i], at_home);
  }
  if (Shard* const listeners = sources_.net.listener_shard()) {
    const auto on_listener_shard = [&] {
      return sample_shard(services.shards.size(), sample.listener_shard.emplace());
    };
    co_await call(*listeners, on_listener_shard);
  }
  if (!services.has<NodeServices>()) co_return;
  const auto on_controller_shard = [&] { return sample_quorum(sample); };
  co_await call(*shards_.back(), on_controller_shard);
  sample.image =
      services.get<NodeServices>().publisher.published();  // Unlike image_, it has the offset of the last NoOp record.
  if (!sample.image) sample.image = std::make_shared<const MetadataImage>();
  sample.is_controller = sources_.controller != nullptr;
  sample.unclean_elections = unclean_elections_;
  sample.eligible_leader_elections = eligible_leader_elections_;
  if (!services.has<BrokerServices>()) co_return;
  sample.broker.emplace();
  const bool wants_groups = out.wants("kafka_consumergroup_") || out.wants("muir_consumergroup_");
  if (wants_groups || needs_broker_sample(out)) *sample.broker = co_await sample_broker(sources_, sample.image);
  if (wants_groups) co_await sample_groups(sources_, sample.image, *sample.broker);
  if (needs_coordinator_sample(out)) co_await sample_coordinators(services, sample.coordinators);
}

void MetricsCollector::write(Exposition& out, const auth::TlsContext* admin_tls) {
  write_process_metrics(out, sources_.services.has<NodeServices>() ? &sources_.services.config : nullptr);
  const std::lock_guard lock(scraping_);
  if (!is_readable_) return;
  Sample sample;
  sources_.run_on(*shards_.front(), [&] { return take(sample, out); });
  const Clock& clock = sources_.services.clock;
  sample.uptime = clock.now() - began_;
  sample.wall_ms = clock.wall_ms();
  sample.request_bytes_max = sources_.net.request_bytes_max();
  recent_.begin(clock.now());
  for (ShardSample& shard : sample.shards) add_to_total(shard, sample.total, recent_);
  if (sample.listener_shard) add_to_total(*sample.listener_shard, sample.total, recent_);
  if (sample.controller_shard) add_to_total(*sample.controller_shard, sample.total, recent_);

  Scrape scrape{sample, recent_, out, series_detail_of(sources_.services.config)};
  write_request_metrics(scrape);
  write_network_metrics(scrape);
  write_heap_metrics(scrape);
  if (sample.controller_shard) write_metadata_metrics(scrape);
  if (sample.is_controller) write_controller_metrics(scrape);
  if (sample.broker) {
    write_broker_metrics(scrape);
    write_follower_metrics(scrape, sources_.services.config.inter_broker_listener_name);
    write_coordinator_metrics(scrape);
  }
  if (!sources_.services.has<NodeServices>()) write_upstream_metrics(scrape);
  if (sources_.services.has<ProxyServices>())
    write_proxy_link_metrics(out, sources_.services.get<ProxyServices>().links, clock.now());
  write_certificate_metrics(out, sources_, admin_tls);
  if (sample.image && sample.is_controller) write_cluster_metrics(scrape);
  if (sample.image && sample.broker) write_offset_metrics(out, std::move(*sample.broker), scrape.detail);
  if (wants_quota_metrics(out)) write_quota_metrics(out, read_quotas(sources_, sources_.services.quotas.scope(), {}));
  write_tiering_metrics(out, sources_);
  if (sample.image) write_link_metrics(out, sources_, *sample.image);
  write_tenants(out, sample.image.get());
}

void MetricsCollector::write_tenants(Exposition& out, const MetadataImage* cluster) const {
  const Services& services = sources_.services;
  // A broker without listeners for tenants can have replicas of their topics.
  if (services.has<BrokerServices>() && services.get<BrokerServices>().key_statuses)
    write_encryption_metrics(out, *services.get<BrokerServices>().key_statuses);
  if (services.tenants == nullptr || !out.wants("muir_tenant_")) return;
  std::vector<TenantSample> tenants;
  sources_.run_on(*shards_.front(), [&] { return sample_tenants(services, tenants); });
  write_tenant_metrics(out, tenants, cluster, MetricsReader::the_operator);
}

TenantScrape MetricsCollector::write_for_tenant(Exposition& out, const Tenant& tenant, const auth::Subject& user) {
  const TenantScrape outcome = tenant_scrapes_.begin(tenant.name(), sources_.services.clock.now());
  if (outcome != TenantScrape::written) return outcome;
  try {
    tenant_scrapes_.end(tenant.name(), scrape_for_tenant(sources_, {tenant, user}, out));
  } catch (...) {
    tenant_scrapes_.end(tenant.name(), {});  // The HTTP server continues after an exception.
    throw;
  }
  return outcome;
}

}  // namespace muir::server
