#include "compat-tests/faults/simulation/clients/partition_requests.h"

#include "compat-tests/faults/simulation/clients/batches.h"
#include "compat-tests/faults/simulation/clients/response_checks.h"
#include "server/metadata/state/internal_topics.h"
#include "wire/schema/describe_producers_request.h"
#include "wire/schema/fetch_request.h"
#include "wire/schema/fetch_response.h"
#include "wire/schema/list_offsets_request.h"
#include "wire/schema/list_offsets_response.h"
#include "wire/schema/produce_request.h"
#include "wire/schema/produce_response.h"

namespace muir::simulation {
namespace {

// Fetches once at the end of `range`.  Returns whether it has grown.
bool extend_log_range(ClusterClient& client, const PartitionName& partition, LogRange& range) {
  constexpr std::int16_t kLastVersionOnlyForLeaders = 10;
  Connection* const leader = client.leader(partition.topic, partition.index);
  if (leader == nullptr) return false;
  const std::int64_t offset = range.end_offset;
  wire::FetchRequest request{.isolation_level = static_cast<std::int8_t>(range.isolation)};
  request.topics.push_back({.topic = partition.topic});
  request.topics.front().partitions.push_back(
      {.partition = partition.index, .fetch_offset = offset, .partition_max_bytes = 256 << 10});
  const auto response = leader->call<wire::FetchResponse>(request, kLastVersionOnlyForLeaders);
  if (!response || response->responses.empty()) return false;  // A throttled response is empty.
  const auto& result = sole_result(response->responses.front().partitions, "Fetch");
  const std::string name = partition.to_string();
  if (!check_success(result.error_code, "Fetch", name, {wire::ErrorCode::OFFSET_OUT_OF_RANGE})) return false;
  for (Record& record : decode_batches(result, range.end_offset, name)) range.records.push_back(std::move(record));
  return range.end_offset > offset;
}

}  // namespace

ProduceResult produce_to(Connection& broker, const PartitionName& partition, ByteView batch,
                         const ProduceOptions& options) {
  wire::ProduceRequest request{.transactional_id = options.transactional_id,
                               .acks = options.acks,
                               .timeout_ms = static_cast<std::int32_t>(options.timeout * 9 / 10 / 1ms)};
  request.topic_data.push_back({.name = partition.topic, .topic_id = options.topic_id});
  request.topic_data.front().partition_data.push_back({.index = partition.index, .records = wire::Records::of(batch)});
  const auto response = broker.call<wire::ProduceResponse>(request, options.version, options.timeout);
  if (!response) return {.error = kResponseMissing, .broker = &broker};
  const auto& result = sole_result(sole_result(response->responses, "Produce").partition_responses, "Produce");
  return {result.error_code, result.base_offset, &broker};
}

ProduceResult produce_to_leader(ClusterClient& client, const PartitionName& partition, ByteView batch,
                                ProduceOptions options) {
  Connection* const leader = client.leader(partition.topic, partition.index);
  if (leader == nullptr) return {.error = kRequestNotSent};
  options.topic_id = *client.topic_id(partition.topic);
  return produce_to(*leader, partition, batch, options);
}

std::optional<ListedOffset> list_offset(ClusterClient& client, const PartitionName& partition, std::int64_t timestamp,
                                        IsolationLevel isolation) {
  Connection* const leader = client.leader(partition.topic, partition.index);
  if (leader == nullptr) return std::nullopt;
  wire::ListOffsetsRequest request{.replica_id = -1, .isolation_level = static_cast<std::int8_t>(isolation)};
  request.topics.push_back({.name = partition.topic});
  request.topics.front().partitions.push_back({.partition_index = partition.index, .timestamp = timestamp});
  int version_min = timestamp == ListedOffset::kMaxTimestamp ? 7 : 4;
  if (timestamp == ListedOffset::kEarliestLocal) version_min = 8;
  const int version = client.random().between(version_min, 10);
  const auto response = leader->call<wire::ListOffsetsResponse>(request, static_cast<std::int16_t>(version));
  if (!response) return std::nullopt;
  const auto& result = sole_result(sole_result(response->topics, "ListOffsets").partitions, "ListOffsets");
  if (!check_success(result.error_code, "ListOffsets", partition.to_string())) return std::nullopt;
  return ListedOffset{result.offset, result.timestamp, result.leader_epoch};
}

std::optional<std::vector<wire::DescribeProducersResponse::ProducerState>> describe_producers(
    ClusterClient& client, const PartitionName& partition) {
  Connection* const leader = client.leader(partition.topic, partition.index);
  if (leader == nullptr) return std::nullopt;
  wire::DescribeProducersRequest request;
  request.topics.push_back({.name = partition.topic, .partition_indexes = {partition.index}});
  const auto response = leader->call<wire::DescribeProducersResponse>(request, 0);
  if (!response) return std::nullopt;
  const auto& result = sole_result(sole_result(response->topics, "DescribeProducers").partitions, "DescribeProducers");
  if (!check_success(result.error_code, "DescribeProducers", partition.to_string())) return std::nullopt;
  return result.active_producers;
}

LogRange read_whole_log(ClusterClient& client, const PartitionName& partition, IsolationLevel isolation) {
  LogRange range;
  client.insist("read " + partition.to_string(), [&] {
    const auto start = list_offset(client, partition, ListedOffset::kEarliest);
    const auto end = list_offset(client, partition, ListedOffset::kLatest, isolation);
    if (!start || !end) return false;
    range = {.isolation = isolation, .start_offset = start->offset, .end_offset = start->offset};
    while (range.end_offset < end->offset) {
      if (!extend_log_range(client, partition, range)) return false;
    }
    return true;
  });
  return range;
}

std::optional<LogRange> read_replica(Connection& broker, const PartitionName& partition, IsolationLevel isolation) {
  wire::ListOffsetsRequest listing{.replica_id = -2};
  listing.topics.push_back({.name = partition.topic});
  listing.topics.front().partitions.push_back(
      {.partition_index = partition.index, .timestamp = ListedOffset::kEarliestLocal});
  const auto start = broker.call<wire::ListOffsetsResponse>(listing, 8);
  if (!start) return std::nullopt;
  for (LogRange range{.isolation = isolation, .end_offset = start->topics.at(0).partitions.at(0).offset};;) {
    const std::int64_t offset = range.end_offset;
    wire::FetchRequest request{.isolation_level = static_cast<std::int8_t>(isolation)};
    request.unknown_tagged_fields.add(server::kVerifyingFetchTag, {});
    request.topics.push_back({.topic = partition.topic});
    request.topics.front().partitions.push_back(
        {.partition = partition.index, .fetch_offset = offset, .partition_max_bytes = 256 << 10});
    const auto response = broker.call<wire::FetchResponse>(request, 12);
    if (!response || response->responses.empty()) return std::nullopt;
    const auto& result = sole_result(response->responses.front().partitions, "Fetch");
    if (!check_success(result.error_code, "Fetch", partition.to_string(), {wire::ErrorCode::OFFSET_OUT_OF_RANGE}))
      return std::nullopt;
    for (Record& record : decode_batches(result, range.end_offset, partition.to_string()))
      range.records.push_back(std::move(record));
    if (range.end_offset == offset) return range;
  }
}

}  // namespace muir::simulation
