#pragma once

#include "server/admin/metrics/metrics_collector.h"

namespace muir::server {

// Writes the metrics of tiered storage, if the node has it.  Blocks until the first shard has responded.
void write_tiering_metrics(Exposition& out, const MetricSources& sources);

}  // namespace muir::server
