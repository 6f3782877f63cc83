#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "compat-tests/faults/simulation/clients/records.h"
#include "wire/schema/describe_producers_response.h"

namespace muir::simulation {

struct PartitionName {
  std::string topic;
  std::int32_t index = 0;

  std::string to_string() const { return fmt::format("{}-{}", topic, index); }
};

enum class IsolationLevel : std::int8_t { read_uncommitted = 0, read_committed = 1 };

struct ProduceOptions {
  std::int16_t version = 9;
  Duration timeout = 3s;
  std::optional<std::string_view> transactional_id;
  Uuid topic_id;  // For version 13.  produce_to_leader() sets it.
  std::int16_t acks = -1;
};

struct ProduceResult {
  wire::ErrorCode error = wire::ErrorCode::NONE;
  std::int64_t base_offset = -1;
  const Connection* broker = nullptr;
};

// These send one batch, once.  The caller checks the error.
ProduceResult produce_to(Connection& broker, const PartitionName& partition, ByteView batch,
                         const ProduceOptions& options);
ProduceResult produce_to_leader(ClusterClient& client, const PartitionName& partition, ByteView batch,
                                ProduceOptions options = {});

struct ListedOffset {
  // Timestamps with a special meaning.
  static constexpr std::int64_t kLatest = -1, kEarliest = -2, kMaxTimestamp = -3, kEarliestLocal = -4;

  std::int64_t offset = -1;
  std::int64_t timestamp = -1;
  std::int32_t leader_epoch = -1;
};

// These ask the leader once, and return nothing after an error.
std::optional<ListedOffset> list_offset(ClusterClient& client, const PartitionName& partition, std::int64_t timestamp,
                                        IsolationLevel isolation = IsolationLevel::read_uncommitted);
std::optional<std::vector<wire::DescribeProducersResponse::ProducerState>> describe_producers(
    ClusterClient& client, const PartitionName& partition);

// The records that a consumer gets from the offsets [start_offset, end_offset) of a partition.
struct LogRange {
  IsolationLevel isolation = IsolationLevel::read_uncommitted;
  std::int64_t start_offset = 0;
  std::int64_t end_offset = 0;
  std::vector<Record> records;
};

// Reads a partition from its start to its end.  Needs a healthy cluster.
LogRange read_whole_log(ClusterClient& client, const PartitionName& partition,
                        IsolationLevel isolation = IsolationLevel::read_uncommitted);

// Reads one replica from its start to its high watermark or last stable offset.  Returns nothing after an error.
std::optional<LogRange> read_replica(Connection& broker, const PartitionName& partition, IsolationLevel isolation);

}  // namespace muir::simulation
