#pragma once

#include "server/admin/metrics/metric_sources.h"
#include "server/admin/metrics/sample.h"

namespace muir::server {

struct TenantView;

// These functions run on the first shard, and visit the others.

// Reads the log directories, the replicas and the sessions of a broker.
Task<BrokerSample> sample_broker(const MetricSources& sources, MetadataImagePtr image);

// Counts the partitions, groups, offsets and transactions of the coordinators.
Task<void> sample_coordinators(const Services& services, CoordinatorSample& sample);

// Adds the replicas that this broker has of these topics.
Task<void> sample_topics(const Services& services, const MetadataImage& image,
                         const std::vector<const TopicImage*>& topics, BrokerSample& sample);

// Adds the groups that this broker coordinates, and the ends of their partitions.  Asks the leaders of the partitions
// that have no replica in sync here, and leaves out those that do not respond within a few seconds.
// With a `view` it adds only what that shows.
Task<void> sample_groups(const MetricSources& sources, MetadataImagePtr image, BrokerSample& sample,
                         const TenantView* view = nullptr);

}  // namespace muir::server
