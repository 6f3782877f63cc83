#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <span>
#include <vector>

#include "server/config/topic_policy.h"
#include "server/runtime/shard.h"
#include "server/tenancy/tenant/owned_topics.h"
#include "server/tenancy/tenant/tenant.h"
#include "wire/base/task.h"
#include "wire/schema/create_topics_request.h"

namespace muir::server {

// Returns max.partitions, or its default on a broker.
std::int64_t partitions_max(const TenantLimits& limits);

// Returns the limit of count_metadata_bytes().
std::int64_t metadata_bytes_max(const TenantLimits& limits);

// Checks the topics, partitions and settings that one request adds to the cluster's metadata against the limits of its
// tenant.  They count for the other requests of this broker while this object exists.
// Owner: the request, on its shard.  The tenant outlives it.
class MetadataAllowance {
 public:
  using NewestImage = std::function<MetadataImagePtr()>;  // Of the calling shard.
  using Condition = std::function<bool(const MetadataImage&)>;

  MetadataAllowance(const Tenant& tenant, NewestImage newest);
  MetadataAllowance(const MetadataAllowance&) = delete;
  MetadataAllowance& operator=(const MetadataAllowance&) = delete;
  ~MetadataAllowance();

  // Takes nothing if the tenant may not have so much more.  No argument is negative.
  MaybeTopicRefusal take(TopicCounts more, std::int64_t setting_bytes);
  MaybeTopicRefusal take(wire::CreateTopicsRequest::CreatableTopic& topic, std::int32_t default_partitions);

  // These describe a change that the controller has made.  Its changes for one request are published together, so only
  // the last call counts.
  void expect(Condition is_published) { is_published_ = std::move(is_published); }
  void expect_partitions(std::string_view topic, std::size_t count);

  // Waits a few seconds at most until the image of each shard has that change, where later requests count it.
  Task<void> until_counted(std::span<Shard* const> shards) const;

 private:
  MaybeTopicRefusal check(TopicCounts more, std::int64_t setting_bytes);
  void add_pending(TopicCounts more, std::int64_t setting_bytes);
  Task<void> until_published(Instant deadline) const;

  const Tenant& tenant_;
  TenantLimits limits_;
  const NewestImage newest_;
  Condition is_published_;

  MetadataImagePtr counted_;  // The next two are counted in this image, when they are first needed.
  std::optional<TopicCounts> existing_;
  std::optional<std::int64_t> existing_bytes_;

  TopicCounts taken_;
  std::int64_t taken_bytes_ = 0;
};

}  // namespace muir::server
