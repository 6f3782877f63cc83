#include "server/client/doctor/replica_reader.h"

#include <unordered_map>
#include <vector>

#include <fmt/format.h>

#include "server/client/records/fetched_records.h"
#include "server/metadata/state/internal_topics.h"
#include "wire/schema/fetch_request.h"
#include "wire/schema/fetch_response.h"
#include "wire/schema/list_offsets_request.h"
#include "wire/schema/list_offsets_response.h"

namespace muir::server::doctor {
namespace {

using operations::OperationResult;

// An ordinary consumer's fetch makes a broker of Muir repair the damage that it finds.
OperationResult<operations::Received<wire::FetchResponse>> fetch_committed(operations::ClusterConnection& cluster,
                                                                           const std::string& address,
                                                                           const operations::PartitionKey& key,
                                                                           std::int64_t offset,
                                                                           std::int32_t bytes_max) {
  constexpr std::int16_t kLastVersionWithNames = 12;
  wire::FetchRequest request;
  request.isolation_level = 1;
  if (key.first == kTenantsTopic.name) request.unknown_tagged_fields.add(kVerifyingFetchTag, {});
  auto& topic = request.topics.emplace_back();
  topic.topic = key.first;
  topic.partitions.push_back({.partition = key.second, .fetch_offset = offset, .partition_max_bytes = bytes_max});
  auto response = cluster.call<wire::FetchResponse>(address, request, kLastVersionWithNames);
  // A client above its quota gets no partitions, and the broker delays its next request.
  for (const RetryTimer timer(cluster.timeout());
       response && response->responses.empty() && response->throttle_time_ms > 0 && !timer.is_expired();)
    response = cluster.call<wire::FetchResponse>(address, request, kLastVersionWithNames);
  if (!response) return response;
  const bool has_partition = response->responses.size() == 1 && response->responses[0].partitions.size() == 1;
  const auto code =
      has_partition ? response->responses[0].partitions[0].error_code : wire::ErrorCode::UNKNOWN_SERVER_ERROR;
  if (code != wire::ErrorCode::NONE) return operations::refused(code, fmt::format("offset {}", offset));
  return response;
}

std::uint64_t hash_of(std::optional<ByteView> bytes) {
  return bytes ? std::hash<std::string_view>{}(as_text(*bytes)) : 0;
}

std::uint64_t checksum_of(const wire::RecordView& record) {
  const std::uint64_t parts[] = {static_cast<std::uint64_t>(record.offset.value),
                                 static_cast<std::uint64_t>(record.timestamp), hash_of(record.key),
                                 hash_of(record.value)};
  return hash_of(std::as_bytes(std::span(parts)));
}

}  // namespace

OperationResult<std::int64_t> ReplicaReader::start_offset(bool is_tiered) {
  constexpr std::int32_t kInspectingReplica = -2;
  constexpr std::int64_t kEarliestLocal = -4;
  wire::ListOffsetsRequest request{.replica_id = kInspectingReplica};
  auto& topic = request.topics.emplace_back();
  topic.name = partition_.first;
  topic.partitions.push_back(
      {.partition_index = partition_.second, .timestamp = is_tiered ? kEarliestLocal : operations::kEarliestTimestamp});
  const auto response = cluster_.call<wire::ListOffsetsResponse>(address_, request);
  if (!response) return response.error();
  if (response->topics.size() != 1 || response->topics[0].partitions.size() != 1)
    return operations::refused(wire::ErrorCode::UNKNOWN_SERVER_ERROR, "the first offset");
  const auto& found = response->topics[0].partitions[0];
  if (found.error_code != wire::ErrorCode::NONE) return operations::refused(found.error_code, "the first offset");
  return found.offset;
}

OperationResult<std::int64_t> ReplicaReader::stable_offset(std::int64_t start) {
  const auto response = fetch_committed(cluster_, address_, partition_, start, 1);
  if (!response) return response.error();
  return response->responses[0].partitions[0].last_stable_offset;
}

OperationResult<ReplicaDigest> ReplicaReader::digest(std::int64_t begin, std::int64_t end, bool is_compacted,
                                                     const std::function<void(std::size_t)>& on_bytes) {
  constexpr std::int32_t kFetchBytes = 1 << 20;
  ReplicaDigest digest;
  std::unordered_map<std::uint64_t, std::uint64_t> by_key;
  const auto add = [&](const wire::RecordView& record) {
    if (record.offset.value >= end) return false;
    if (!is_compacted) {
      digest = {digest.records + 1, digest.checksum + checksum_of(record)};
    } else if (record.key && record.value) {
      by_key[hash_of(record.key)] = checksum_of(record);
    } else {
      by_key.erase(hash_of(record.key));
    }
    return true;
  };
  FetchedRecords records;
  for (std::int64_t position = begin, before = -1; before < position && position < end;) {
    before = position;
    const auto response = fetch_committed(cluster_, address_, partition_, position, kFetchBytes);
    if (!response) return response.error();
    const auto& data = response->responses[0].partitions[0];
    std::vector<FetchedRecords::Aborted> aborted;
    if (data.aborted_transactions)
      for (const auto& one : *data.aborted_transactions) aborted.push_back({one.producer_id, one.first_offset});
    const auto read = records.read(data.records.bytes, std::move(aborted), position, add);
    if (!read) return operations::refused(wire::ErrorCode::CORRUPT_MESSAGE, fmt::format("offset {}", position));
    on_bytes(data.records.bytes.size());
  }
  for (const auto& [key, checksum] : by_key) digest = {digest.records + 1, digest.checksum + checksum};
  return digest;
}

}  // namespace muir::server::doctor
