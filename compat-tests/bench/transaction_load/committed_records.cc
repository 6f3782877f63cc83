#include "compat-tests/bench/transaction_load/committed_records.h"

#include <chrono>
#include <numeric>
#include <unordered_set>
#include <vector>

#include <fmt/format.h>

#include "compat-tests/bench/transaction_load/transaction_lane.h"
#include "wire/record/record.h"
#include "wire/schema/fetch_request.h"
#include "wire/schema/fetch_response.h"

namespace muir::compat {
namespace {

using server::client_error;
using server::ClientResult;
using wire::ErrorCode;

constexpr std::chrono::seconds kProgressTimeout{30};  // The last markers are written after their EndTxn response.
constexpr std::int32_t kFetchBytesMax = 8 << 20;
constexpr std::int8_t kReadCommitted = 1;
constexpr std::uint32_t kCommitMarkerKey = 1;  // Version 0, type 1.

// Compares the batches of one partition with the transactions that were committed.
class PartitionCheck {
 public:
  explicit PartitionCheck(std::span<const std::int32_t> commits)
      : commits_(commits), read_(commits.size(), 0), expected_(std::reduce(commits.begin(), commits.end(), 0L)) {}

  ClientResult<> take(ByteView batches) {
    for (wire::BatchWalker walker(batches);;) {
      const auto step = walker.next();
      if (!step) return client_error(step.error().message());
      if (!*step) return {};
      const auto batch = wire::BatchView::parse((*step)->bytes);
      if (!batch) return client_error(batch.error().message());
      auto taken = take(*batch);
      if (!taken) return taken;
      next_offset_ = batch->end_offset();
    }
  }

  bool is_complete() const { return committed_ == expected_; }
  Offset next_offset() const { return next_offset_; }
  std::int64_t committed() const { return committed_; }
  std::int64_t expected() const { return expected_; }

 private:
  ClientResult<> take(const wire::BatchView& batch) {
    if (batch.base_offset() != next_offset_) return client_error("the next batch has another offset");
    if (!batch.crc_is_valid()) return client_error("the batch has a wrong CRC");
    wire::RecordView record;
    const bool is_ours = batch.is_transactional() && batch.record_count() == 1 &&
                         wire::RecordReader(batch, batch.records()).next(record);
    if (!is_ours) return client_error("the batch is not one transactional record");
    return batch.is_control() ? take_marker(batch.producer_id(), record) : take_record(batch.producer_id(), record);
  }

  ClientResult<> take_marker(ProducerId producer, const wire::RecordView& marker) {
    const bool is_commit = marker.key && marker.key->size() == sizeof kCommitMarkerKey &&
                           load_big_endian<std::uint32_t>(marker.key->data()) == kCommitMarkerKey;
    if (!is_commit) return client_error("the marker is not a commit");
    committed_ += static_cast<std::int64_t>(open_.erase(producer.value));  // A coordinator may repeat a marker.
    return {};
  }

  ClientResult<> take_record(ProducerId producer, const wire::RecordView& record) {
    if (!record.value || record.value->size() != kValueBytes) return client_error("the value has a wrong size");
    const auto index = load_big_endian<std::uint32_t>(record.value->data());
    const auto number = load_big_endian<std::int32_t>(record.value->data() + kTransactionNumberAt);
    if (index >= read_.size() || number != read_[index] || number >= commits_[index]) {
      return client_error(fmt::format("transaction {} of producer {} is not expected here", number, index));
    }
    ++read_[index];
    if (!open_.insert(producer.value).second) return client_error("the previous transaction has no marker");
    return {};
  }

  const std::span<const std::int32_t> commits_;
  std::vector<std::int32_t> read_;         // The number of records of each producer.
  std::unordered_set<std::int64_t> open_;  // The producer ids with a record that has no marker yet.
  const std::int64_t expected_;
  std::int64_t committed_ = 0;
  Offset next_offset_{0};
};

// Passes the next batches to `check`, and returns the high watermark.
ClientResult<Offset> fetch(server::BrokerClient& client, const server::TargetTopic& topic, PartitionId partition,
                           PartitionCheck& check) {
  wire::FetchRequest request;
  request.isolation_level = kReadCommitted;
  request.max_wait_ms = 100;
  request.min_bytes = 1;
  auto& of_topic = request.topics.emplace_back();
  of_topic.topic_id = topic.id;
  of_topic.partitions.push_back(
      {.partition = partition.value, .fetch_offset = check.next_offset().value, .partition_max_bytes = kFetchBytesMax});
  const auto response = client.call<wire::FetchResponse>(request);
  if (!response) return response.error();
  if (response->responses.size() != 1 || response->responses[0].partitions.size() != 1) {
    return client_error("FetchResponse: expected one response for one partition");
  }
  const auto& result = response->responses[0].partitions[0];
  if (result.error_code != ErrorCode::NONE)
    return client_error(fmt::format("fetch failed: {}", name(result.error_code)));
  if (result.aborted_transactions && !result.aborted_transactions->empty()) {
    return client_error("the response lists an aborted transaction");
  }
  const auto taken = check.take(result.records.bytes);
  if (!taken) return taken.error();
  return Offset{result.high_watermark};
}

ClientResult<> read_to_end(server::BrokerClient& client, const server::TargetTopic& topic, PartitionId partition,
                           PartitionCheck& check) {
  for (Instant deadline = system_clock().now() + kProgressTimeout; system_clock().now() < deadline;) {
    const Offset before = check.next_offset();
    const auto high_watermark = fetch(client, topic, partition, check);
    if (!high_watermark) return high_watermark.error();
    if (check.is_complete() && check.next_offset() == *high_watermark) return {};
    if (check.next_offset() != before) deadline = system_clock().now() + kProgressTimeout;
  }
  return client_error(fmt::format("read_committed stops after {} of {} records", check.committed(), check.expected()));
}

}  // namespace

ClientResult<std::int64_t> verify_committed_records(server::BrokerClient& client, const server::TargetTopic& topic,
                                                    std::span<const std::int32_t> commits) {
  std::int64_t records = 0;
  for (const auto& partition : topic.partitions) {
    PartitionCheck check(commits);
    const auto read = read_to_end(client, topic, partition.id, check);
    if (!read) {
      return client_error(fmt::format("partition {} at offset {}: {}", partition.id.value, check.next_offset().value,
                                      read.error().message));
    }
    records += check.committed();
  }
  return records;
}

}  // namespace muir::compat
