#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "server/admin/cruise_control/load_sample.h"
#include "wire/base/bytes.h"

namespace muir::server::cruise_control {

// One value of a broker, a topic or a partition.  docs/operate/cruise-control.md lists the types.
struct RawMetric {
  int type = 0;
  double value = 0;
  std::string_view topic = {};  // Empty for a value of the broker.
  std::optional<PartitionId> partition = {};
};

// Returns the rates and times between two samples, and the sizes of the later one.  The names are views of `now`.
std::vector<RawMetric> metrics_between(const LoadSample& before, const LoadSample& now);

struct MetricRecord {
  std::string key;
  OwnedBytes value;
};

MetricRecord record_of(const RawMetric& metric, NodeId broker, std::int64_t wall_ms);

}  // namespace muir::server::cruise_control
