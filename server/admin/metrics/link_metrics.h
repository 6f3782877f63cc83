#pragma once

#include "server/admin/metrics/metrics_collector.h"

namespace muir::server {

// Writes the metrics of links, if the node is a broker and `image` has any.  Blocks until the first shard has
// responded.
void write_link_metrics(Exposition& out, const MetricSources& sources, const MetadataImage& image);

}  // namespace muir::server
