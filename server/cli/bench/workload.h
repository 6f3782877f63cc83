#pragma once

#include <chrono>
#include <cstdint>
#include <string>

#include "server/client/connection/client_error.h"
#include "wire/record/compression_type.h"

namespace muir::server {

// The load that `muir bench` generates.  The defaults are those of its options.
struct Workload {
  enum class Mode { produce, fetch, both };

  static constexpr std::int32_t kConnectionsMax = 100'000;
  static constexpr std::int32_t kInFlightMax = 1'000;
  static constexpr std::int32_t kPartitionsMax = 10'000;
  static constexpr std::int64_t kRequestBytesMax = 64 * 1024 * 1024;
  static constexpr std::int64_t kMemoryBytesMax = std::int64_t{2} * 1024 * 1024 * 1024;

  std::string bootstrap = "127.0.0.1:9092";
  Mode mode = Mode::produce;
  std::string topic = "bench";
  std::int32_t create_partitions = 0;  // Create the topic with this many partitions; 0: it exists.
  std::int16_t replication_factor = 1;
  bool deletes_topic = false;  // After a successful test.

  std::int32_t connections = 1;        // Producers, or in mode fetch consumers.
  std::int32_t fetch_connections = 0;  // Consumers in mode both; 0: one per partition.
  std::int32_t in_flight = 5;          // Requests in flight per connection.
  std::int64_t rate = 0;               // Requests per second over all connections, on a schedule; 0: no limit.
  std::chrono::milliseconds duration{10'000};
  std::chrono::milliseconds warmup{0};  // Precedes `duration`; not measured.
  std::int64_t records = 0;             // Stop after this many, if earlier; 0: no such limit.

  std::int32_t record_bytes = 1024;  // The size of a record's value.
  std::int32_t records_per_request = 64;
  std::int64_t keys = 0;  // The number of different keys; 0: records without a key.
  double compressible = 0.5;
  wire::CompressionType compression = wire::CompressionType::none;
  std::int16_t acks = 1;  // -1: all.
  bool idempotent = false;

  std::int32_t fetch_max_bytes = 1024 * 1024;  // Per partition, and per response.
  std::int32_t fetch_min_bytes = 1;
  std::int32_t fetch_wait_ms = 500;

  std::string cpu_of;  // A file with the CPU time of the broker; see cpu_usage.h.

  bool produces() const { return mode != Mode::fetch; }
  bool fetches() const { return mode != Mode::produce; }
  bool is_open_loop() const { return rate > 0; }
  // Returns the maximum size in bytes of one request before compression.
  std::int64_t request_bytes() const;

  // Fails if a number is out of its limits, or if two settings contradict each other.
  ClientResult<> check() const;
};

}  // namespace muir::server
