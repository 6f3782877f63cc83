#pragma once

#include <chrono>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "server/metadata/metadata_cache.h"
#include "server/tenancy/tenant/owned_topics.h"
#include "server/tenancy/tenant/tenant.h"
#include "wire/base/task.h"

namespace muir::server {

// Checks the new topics and partitions of one request against the limits of its tenant.  They count for the other
// requests of this broker while this object exists.
// Owner: the request, on its shard.
class TopicAllowance {
 public:
  TopicAllowance(const Tenant& tenant, const MetadataImage& image);
  TopicAllowance(const TopicAllowance&) = delete;
  TopicAllowance& operator=(const TopicAllowance&) = delete;
  ~TopicAllowance();

  bool has_limits() const { return limits_.topics || limits_.partitions; }

  // Returns why the tenant may not have so many more, for its client, or nothing if it may.
  std::optional<std::string> take(TopicCounts more);

  // Waits until each of these topics has so many partitions in this shard's image, where later requests count them.
  using Expected = std::vector<std::pair<std::string_view, std::size_t>>;
  static Task<void> until_counted(const MetadataCache& metadata, Expected expected);

 private:
  const TenantLimits limits_;
  const std::shared_ptr<TenantUsage> usage_;
  TopicCounts existing_;
  TopicCounts taken_;
};

}  // namespace muir::server
