#include "server/admin/metrics/tenant_metrics.h"

#include <functional>
#include <optional>
#include <string>
#include <utility>

#include "server/broker/tenants/tenant_store.h"
#include "server/runtime/yield_to_loop.h"
#include "server/tenancy/tenant/key_statuses.h"
#include "server/tenancy/tenant/owned_topics.h"
#include "server/tenancy/tenant/state_budget.h"
#include "server/tenancy/tenant/tenant_certificates.h"
#include "server/tenancy/tenant/tenant_security.h"

namespace muir::server {
namespace {

using TenantRows = std::vector<std::pair<Labels, const TenantSample*>>;

void write_usage(Exposition& out, const TenantRows& rows, bool is_broker) {
  const auto write = [&](std::string_view name, std::string_view help,
                         const std::function<double(const TenantUsage&)>& value) {
    auto& family = name.ends_with("_total") ? out.counter(name, help) : out.gauge(name, help);
    for (const auto& [labels, sample] : rows) family.add(labels, value(*sample->tenant->usage()));
  };
  write("muir_tenant_requests_total", "Requests after authentication.", &TenantUsage::requests);
  write("muir_tenant_produced_bytes_total", "Bytes of Produce requests.", &TenantUsage::produced_bytes);
  write("muir_tenant_fetched_bytes_total", "Bytes of Fetch responses.", &TenantUsage::fetched_bytes);
  write("muir_tenant_cpu_seconds_total", "CPU time that was spent for the tenant.", [](const TenantUsage& usage) {
    return std::chrono::duration<double>(std::chrono::microseconds(usage.cpu_microseconds.load())).count();
  });
  write("muir_tenant_logins_total", "Successful SASL authentications.", &TenantUsage::logins);
  write("muir_tenant_mutations_total", "Changes of topics, settings, ACLs, users and quotas.", &TenantUsage::mutations);
  write("muir_tenant_connections", "Authenticated connections that are open.", &TenantUsage::connections);
  if (!is_broker) return;
  write("muir_tenant_written_bytes_total", "Bytes of produced batches as the leader has stored them.",
        &TenantUsage::written_bytes);
  write("muir_tenant_read_bytes_total", "Bytes of the batches in Fetch and ShareFetch responses.",
        &TenantUsage::read_bytes);
  write("muir_tenant_state_bytes", "Memory on this broker that max.state.bytes limits.", &TenantUsage::state_bytes);
  write("muir_tenant_remote_bytes", "Bytes in the tiered store, for the partitions that this broker leads.",
        &TenantUsage::remote_bytes);
  write("muir_tenant_stored_bytes", "The part of the stored bytes that this broker reports.",
        [](const TenantUsage& usage) { return static_cast<double>(usage.log_bytes + usage.internal_bytes); });
}

void write_cluster_usage(Exposition& out, const TenantRows& rows, const MetadataImage& cluster) {
  auto& stored = out.gauge("muir_tenant_cluster_stored_bytes", "Stored bytes on all brokers, by their last reports.");
  auto& topics = out.gauge("muir_tenant_cluster_topics", "Topics of the tenant.");
  auto& partitions = out.gauge("muir_tenant_cluster_partitions", "Partitions of the tenant.");
  auto& full = out.gauge("muir_tenant_full", "1 while the tenant's records are rejected for its limit of bytes.");
  for (const auto& [labels, sample] : rows) {
    full.add(labels, sample->tenant->is_active() && !sample->tenant->refusal_of_records().empty());
    const TopicCounts counts = count_topics(cluster, sample->tenant->prefix());
    stored.add(labels, sample->cluster_stored_bytes);
    topics.add(labels, counts.topics);
    partitions.add(labels, counts.partitions);
  }
}

void add_limits(Exposition::Family& family, const Labels& labels, const TenantLimits& limits, bool is_broker) {
  const auto add = [&](std::string_view key, const std::optional<std::int64_t>& limit) {
    if (limit) family.add(labels.with("limit", key), *limit);
  };
  add("max.topics", limits.topics);
  add("max.partitions", limits.partitions);
  add("max.stored.bytes", limits.stored_bytes);
  add("max.remote.bytes", limits.remote_bytes);
  add("max.small.uploads.per.hour", limits.small_uploads_per_hour);
  add("max.connections", limits.connections);
  add("max.produce.bytes.per.second", limits.produce_bytes_per_second);
  add("max.fetch.bytes.per.second", limits.fetch_bytes_per_second);
  add("max.cluster.produce.bytes.per.second", limits.cluster_produce.limit);
  add("max.cluster.fetch.bytes.per.second", limits.cluster_fetch.limit);
  add("max.cpu.percent", limits.cpu_percent);
  add("max.topic.mutations.per.second", limits.mutations_per_second);
  add("max.changes.per.second", limits.changes_per_second);
  add("max.logins.per.second", limits.logins_per_second);
  if (is_broker) add("max.state.bytes", state_bytes_max(limits));
}

std::string_view label_of(TenantState state) {
  if (state == TenantState::active) return "active";
  return state == TenantState::suspended ? "suspended" : "deleting";
}

void write_settings(Exposition& out, const TenantRows& rows, bool is_broker) {
  auto& state = out.gauge("muir_tenant_state", "1 for the state of the tenant: active, suspended or deleting.");
  auto& limit = out.gauge("muir_tenant_limit", "Each limit that is set, by its key; max.state.bytes also by default.");
  for (const auto& [labels, sample] : rows) {
    const TenantSettings& settings = sample->tenant->settings();
    state.add(labels.with("state", label_of(settings.state)), 1);
    add_limits(limit, labels, settings.limits, is_broker);
  }
}

void write_certificates(Exposition& out, const TenantRows& rows) {
  auto& family = out.gauge("muir_tenant_certificate_expiry_timestamp_seconds",
                           "When the first certificate of the tenant's chain, or of its CAs, expires.");
  for (const auto& [labels, sample] : rows) {
    const auto& security = sample->tenant->settings().security;
    if (!security || !security->has_credentials()) continue;
    const TenantCertificates& own = security->certificates();
    for (const auto& [use, expiry] : {std::pair("server", own.server_expiry), std::pair("ca", own.authority_expiry)})
      if (expiry) family.add(labels.with("use", use), expiry->time_since_epoch().count());
  }
}

}  // namespace

TenantSample sample_tenant(const Services& services, const Tenant& tenant) {
  const TenantTable::Entry* const entry =
      services.has<TenantStore>() ? services.get<TenantStore>().table().find(tenant.name()) : nullptr;
  return {.tenant = &tenant, .cluster_stored_bytes = entry == nullptr ? 0 : entry->total_usage().stored_bytes};
}

Task<void> sample_tenants(const Services& services, std::vector<TenantSample>& samples) {
  if (services.tenants->current() == nullptr) co_return;
  const TenantSet set = *services.tenants->current();  // The shard may replace its set meanwhile.
  samples.reserve(set.all().size());
  TurnBudget budget;
  for (const auto& entry : set.all()) {
    if (budget.is_spent(1)) co_await budget.next();
    samples.emplace_back(sample_tenant(services, *entry.second)).kept = entry.second;
  }
}

void write_tenant_metrics(Exposition& out, const std::vector<TenantSample>& samples, const MetadataImage* cluster,
                          MetricsReader reader) {
  TenantRows rows;
  rows.reserve(samples.size());
  for (const TenantSample& sample : samples)
    rows.emplace_back(reader == MetricsReader::the_operator ? Labels{{"tenant", sample.tenant->name()}} : Labels(),
                      &sample);
  write_usage(out, rows, cluster != nullptr);
  if (cluster != nullptr) write_cluster_usage(out, rows, *cluster);
  write_settings(out, rows, cluster != nullptr);
  write_certificates(out, rows);
}

void write_encryption_metrics(Exposition& out, const KeyStatuses& statuses) {
  auto& unavailable = out.gauge("muir_encryption_key_unavailable",
                                "1 for each tenant whose encryption key is missing or wrong on this broker.");
  auto& failing = out.gauge("muir_encryption_key_source_failing",
                            "1 for each tenant whose key is in memory while its source fails.");
  auto& unfinished = out.gauge("muir_encryption_key_rotation_unfinished",
                               "1 for each tenant whose earlier key this broker still needs.");
  for (const auto& [tenant, status] : statuses.with_findings()) {
    const Labels labels{{"tenant", tenant}};
    if (status.is_unavailable()) unavailable.add(labels, 1);
    if (status.problem == KeyStatus::Problem::source_fails) failing.add(labels, 1);
    if (status.is_rotation_unfinished) unfinished.add(labels, 1);
  }
}

}  // namespace muir::server
