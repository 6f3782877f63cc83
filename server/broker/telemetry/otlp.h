#pragma once

#include <cstddef>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "wire/base/bytes.h"
#include "wire/record/compression_type.h"

namespace muir::server {

// One number that a client has pushed.
struct ClientDataPoint {
  std::string name;
  std::map<std::string, std::string> attributes;  // Those with text as their value.
  double value = 0;
  bool is_delta = false;  // The increase of a sum since the last push.
};

// Reads the gauges and sums of OpenTelemetry's MetricsData, which is what clients send.  Ignores other kinds, points
// beyond `points_max`, and those with very long names or many attributes.  Returns nothing if the bytes are malformed.
std::optional<std::vector<ClientDataPoint>> read_metrics_data(ByteView bytes, std::size_t points_max);

// Decompresses the bytes of a PushTelemetry request, and reads them.  Returns nothing beyond `bytes_max`, too.
std::optional<std::vector<ClientDataPoint>> read_pushed_metrics(wire::CompressionType type, ByteView bytes,
                                                                std::size_t bytes_max, std::size_t points_max);

}  // namespace muir::server
