#pragma once

#include <cstdint>
#include <memory>
#include <vector>

#include "server/request/services.h"
#include "server/runtime/metrics/exposition.h"

// The usage, limits and state of tenants: the names that begin with muir_tenant_.
namespace muir::server {

class KeyStatuses;
class Tenant;
struct MetadataImage;

// One tenant in a scrape.  Its counters are atomic, so no shard has to copy them.
struct TenantSample {
  const Tenant* tenant = nullptr;
  std::shared_ptr<const Tenant> kept;  // Null if the caller keeps the tenant alive.
  std::int64_t cluster_stored_bytes = 0;
};

// Both run on the first shard.  The second one yields to the event loop, and needs Services::tenants.
TenantSample sample_tenant(const Services& services, const Tenant& tenant);
Task<void> sample_tenants(const Services& services, std::vector<TenantSample>& samples);

// The operator gets the label `tenant`.  A tenant does not, because its name is also the prefix of its stored names.
enum class MetricsReader : std::uint8_t { the_operator, the_tenant };

// `cluster` is null in a proxy.
void write_tenant_metrics(Exposition& out, const std::vector<TenantSample>& samples, const MetadataImage* cluster,
                          MetricsReader reader);
void write_encryption_metrics(Exposition& out, const KeyStatuses& statuses);

}  // namespace muir::server
