#pragma once

#include <vector>

#include "server/request/api_table.h"

namespace muir::server {

// Adds GetTelemetrySubscriptions and PushTelemetry, which need Services::telemetry.  As in Kafka, a broker serves them
// only if something receives the metrics.
void add_telemetry_apis(std::vector<Api>& apis);

}  // namespace muir::server
