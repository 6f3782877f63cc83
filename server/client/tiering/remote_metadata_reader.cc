#include "server/client/tiering/remote_metadata_reader.h"

#include <algorithm>

#include <fmt/format.h>

#include "server/client/records/fetched_records.h"
#include "wire/schema/fetch_request.h"
#include "wire/schema/fetch_response.h"

namespace muir::server::operations {
namespace {

constexpr std::int32_t kMetadataFetchBytes = 4 << 20;

}  // namespace

OperationResult<std::int32_t> RemoteMetadataReader::find_partitions() {
  auto layout = read_layout(cluster_, std::vector{topic_});
  if (!layout) return layout.error();
  layout_ = std::move(*layout);
  const auto topic = layout_.topic(topic_);
  if (topic) return static_cast<std::int32_t>((*topic)->partitions.size());
  if (topic.error().code == wire::ErrorCode::UNKNOWN_TOPIC_OR_PARTITION) return 0;
  return topic.error();
}

OperationResult<> RemoteMetadataReader::read(std::int32_t partition, const RetryTimer& timer, const Visit& visit) {
  const auto expired = [this] { return refused(wire::ErrorCode::REQUEST_TIMED_OUT, "topic " + topic_); };
  if (timer.is_expired()) return expired();
  const auto start = offset_at(partition, kEarliestTimestamp);
  if (!start) return start.error();
  const auto end = offset_at(partition, kLatestTimestamp);
  if (!end) return end.error();
  std::int64_t& position = positions_[partition];
  for (position = std::max(position, *start); position < *end;) {
    if (timer.is_expired()) return expired();
    cluster_.report_progress(fmt::format("Reading {}-{}: offset {} of {}", topic_, partition, position, *end));
    if (auto fetched = fetch(partition, visit); !fetched) return fetched;
  }
  return {};
}

OperationResult<std::int64_t> RemoteMetadataReader::offset_at(std::int32_t partition, std::int64_t timestamp) {
  const PartitionKey key(topic_, partition);
  const PartitionOffsets found = read_offsets(cluster_, layout_, {key}, timestamp);
  if (!found.errors.empty()) return found.errors.front();
  if (found.of(key) < 0) return refused(wire::ErrorCode::OFFSET_NOT_AVAILABLE, "topic " + topic_);
  return found.of(key);
}

// The partition has a leader, since offset_at() has succeeded.
OperationResult<> RemoteMetadataReader::fetch(std::int32_t partition, const Visit& visit) {
  wire::FetchRequest request;
  request.min_bytes = 1;
  request.max_wait_ms = 100;
  request.max_bytes = kMetadataFetchBytes;
  auto& topic = request.topics.emplace_back();
  topic.topic = topic_;
  topic.topic_id = layout_.topics.at(topic_).id;
  auto& wanted = topic.partitions.emplace_back();
  wanted.partition = partition;
  wanted.fetch_offset = positions_[partition];
  wanted.partition_max_bytes = kMetadataFetchBytes;
  const auto response =
      cluster_.call<wire::FetchResponse>(layout_.brokers.at(layout_.find({topic_, partition})->leader), request);
  if (!response) return response.error();
  if (response->error_code != wire::ErrorCode::NONE) return refused(response->error_code, "topic " + topic_);
  if (response->responses.empty() || response->responses.front().partitions.empty()) return {};  // Throttled.
  const auto& data = response->responses.front().partitions.front();
  if (data.error_code != wire::ErrorCode::NONE) return refused(data.error_code, "topic " + topic_);
  const auto wants_more = FetchedRecords(kMetadataFetchBytes)
                              .read(data.records.bytes, {}, positions_[partition], [&](const wire::RecordView& record) {
                                const auto decoded = storage::decode_remote_record(record.value.value_or(ByteView()));
                                return !decoded || visit(*decoded);
                              });
  if (!wants_more) return operation_error(wants_more.error());
  if (!*wants_more) return unreachable(topic_ + " has too many records to be read here.");
  return {};
}

}  // namespace muir::server::operations
