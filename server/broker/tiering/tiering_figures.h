#pragma once

#include <cstdint>
#include <map>
#include <string>

namespace muir::server {

// The counters of one tiered topic, or of all.
struct TieringCounts {
  std::uint64_t copy_requests = 0;
  std::uint64_t copy_errors = 0;
  std::uint64_t copy_bytes = 0;
  std::uint64_t fetch_requests = 0;
  std::uint64_t fetch_errors = 0;
  std::uint64_t fetch_bytes = 0;
  std::uint64_t delete_requests = 0;
  std::uint64_t delete_errors = 0;
  std::uint64_t rebuild_requests = 0;
  std::uint64_t rebuild_errors = 0;
};

// The gauges of a partition that this broker leads.
struct TieringLevels {
  std::uint64_t copy_lag_bytes = 0;
  std::uint64_t copy_lag_segments = 0;
  std::uint64_t delete_lag_bytes = 0;
  std::uint64_t delete_lag_segments = 0;
  std::uint64_t remote_bytes = 0;
  std::uint64_t remote_segments = 0;
  std::uint64_t size_computation_ms = 0;
};

// The values for the metrics of tiered storage.
struct TieringFigures {
  TieringCounts total;
  std::map<std::string, TieringCounts> counts;       // By topic.
  std::multimap<std::string, TieringLevels> levels;  // By topic, one for each partition.
  std::uint64_t expired_fetches = 0;
  std::uint64_t expired_lookups = 0;
};

}  // namespace muir::server
