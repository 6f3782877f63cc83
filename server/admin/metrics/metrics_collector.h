#pragma once

#include <atomic>
#include <cstdint>
#include <memory>
#include <mutex>
#include <vector>

#include "server/admin/metrics/metric_sources.h"
#include "server/admin/metrics/scrape_gate.h"
#include "server/metadata/publishing/metadata_subscriber.h"
#include "server/runtime/metrics/exposition.h"
#include "server/runtime/metrics/recent_values.h"
#include "server/runtime/metrics/shard_metrics.h"

namespace muir::auth {
class TlsContext;
}

namespace muir::server {

class Tenant;
struct Sample;
struct ShardSample;

// Owns the metrics of all shards, and reads them and the state of the process for a scrape.
// Owner: the admin listener.  It outlives the threads of the shards.
class MetricsCollector final : public MetadataSubscriber {
 public:
  explicit MetricsCollector(MetricSources sources);

  // Makes the shards count.  Called as soon as they run.
  void attach();

  // Says whether the parts of the process may be read: from the end of the start to the beginning of the shutdown.
  // Waits for a scrape that is in progress.
  void set_readable(bool is_readable);

  // Writes the metrics; only those of the operating system while the process is not readable.  Blocks.  On any thread
  // but those of the shards.  `admin_tls` is the admin listener's context, if it has one.
  void write(Exposition& out, const auth::TlsContext* admin_tls = nullptr);

  // Writes what the ACLs of a tenant let one of its users see, and nothing else.  Blocks like write(), but never waits
  // for another scrape.
  TenantScrape write_for_tenant(Exposition& out, const Tenant& tenant, const auth::Subject& user);

  // Counts elections, and forgets deleted topics.
  Task<void> apply(MetadataImagePtr image, const MetadataChanges& changes) override;

  // Returns the last image that has changed anything, or null.  On any thread.
  MetadataImagePtr image() const;

 private:
  void write_tenants(Exposition& out, const MetadataImage* cluster) const;
  Task<void> take(Sample& sample, const Exposition& out);
  Task<void> sample_shard(std::size_t index, ShardSample& sample);
  Task<void> sample_quorum(Sample& sample);
  void count_elections(const MetadataImage& before, const MetadataImage& after, const MetadataChanges& changes);

  const MetricSources sources_;
  const Instant began_;
  std::vector<Shard*> shards_;         // The data shards, then the controller's if there is one.
  std::vector<ShardMetrics> metrics_;  // For each of them.

  mutable std::mutex image_mutex_;
  MetadataImagePtr image_;
  std::uint64_t unclean_elections_ = 0;  // On the first shard.
  std::uint64_t eligible_leader_elections_ = 0;

  std::mutex scraping_;
  bool is_readable_ = false;
  RecentValues recent_;

  ScrapeGate tenant_scrapes_;
};

}  // namespace muir::server
