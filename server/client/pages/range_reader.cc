#include "server/client/pages/range_reader.h"

#include <algorithm>
#include <deque>
#include <set>
#include <thread>

#include "wire/schema/fetch_request.h"
#include "wire/schema/list_offsets_request.h"
#include "wire/schema/list_offsets_response.h"

namespace muir::server {
namespace {

using wire::ErrorCode;

constexpr std::int8_t kAlsoUncommitted = 0, kOnlyCommitted = 1;
constexpr std::size_t kFetchBytesMax = 2 << 20, kFetchPartitionsMax = 128;
constexpr std::size_t kShareBytesMin = 16 << 10, kShareBytesMax = 1 << 20;  // For one partition in one response.
constexpr std::int32_t kFetchWaitMs = 500;
constexpr std::chrono::seconds kLeaderMoveMax{5};
constexpr std::chrono::milliseconds kIdlePause{20};

bool is_leader_moving(ErrorCode code) {
  return code == ErrorCode::NOT_LEADER_OR_FOLLOWER || code == ErrorCode::OFFSET_NOT_AVAILABLE ||
         code == ErrorCode::UNKNOWN_TOPIC_OR_PARTITION || code == ErrorCode::UNKNOWN_TOPIC_ID;
}

}  // namespace

// The state of one call of read().
struct RangeReader::Reading {
  OffsetSpans& spans;
  Deadline deadline;
  const Visitor& visit;
  std::set<std::int32_t> wanted;
  std::size_t share_bytes = 0;
  bool has_advanced = false;  // In the last response.
  bool has_starved = false;   // A partition got no whole batch in the last response.
  bool is_stopped = false;

  bool is_late() const { return std::chrono::steady_clock::now() >= deadline; }
};

operations::OperationResult<> RangeReader::look_up() {
  const auto layout = operations::read_layout(cluster_, std::vector{topic_});
  cluster_.disconnect(operations::kAnyBroker);
  if (!layout) return layout.error();
  const auto topic = layout->topic(topic_);
  if (!topic) return topic.error();
  topic_id_ = (*topic)->id;
  for (const auto& [index, partition] : (*topic)->partitions)
    leaders_[index] = layout->brokers.contains(partition.leader) ? layout->brokers.at(partition.leader) : "";
  return {};
}

bool RangeReader::is_healthy(std::int32_t partition) {
  const std::string& leader = leaders_[partition];
  if (leader.empty()) problems_.emplace(partition, client_error("there is no leader", ErrorCode::LEADER_NOT_AVAILABLE));
  if (unreachable_.contains(leader)) problems_.emplace(partition, unreachable_.at(leader));
  return !problems_.contains(partition);
}

void RangeReader::note_error(std::int32_t partition, ErrorCode code) {
  if (is_leader_moving(code) && !moves_) moves_.emplace(kLeaderMoveMax);
  if (is_leader_moving(code) && !moves_->is_expired())
    has_old_leaders_ = true;
  else
    problems_.emplace(partition, client_error(std::string(name(code)), code));
}

// If the look-up fails, the old leaders reject the next requests again.
void RangeReader::follow_leaders() {
  if (std::exchange(has_old_leaders_, false) && moves_->back_off()) static_cast<void>(look_up());
}

ClientResult<ResponseFrame> RangeReader::exchange(const std::string& leader, MessagePair messages) {
  const auto broker = cluster_.broker(leader);
  auto frame = broker ? (*broker)->exchange(messages, response_timeout_, messages.versions().max) : broker.error();
  if (!frame) unreachable_.emplace(leader, frame.error());
  return frame;
}

ByPartition RangeReader::list_offsets(const std::vector<std::int32_t>& partitions, std::int64_t timestamp,
                                      bool reads_uncommitted) {
  ByPartition offsets;
  for (;; follow_leaders()) {
    std::map<std::string, std::map<std::int32_t, ErrorCode>> missing;  // By leader.
    for (const std::int32_t index : partitions)
      if (!offsets.contains(index) && is_healthy(index))
        missing[leaders_[index]][index] = ErrorCode::UNKNOWN_SERVER_ERROR;
    if (missing.empty()) return offsets;
    for (auto& [leader, codes] : missing) {
      wire::ListOffsetsRequest request{.replica_id = -1,
                                       .isolation_level = reads_uncommitted ? kAlsoUncommitted : kOnlyCommitted,
                                       .timeout_ms = cluster_.broker_timeout_ms()};
      request.topics.emplace_back().name = topic_;
      for (const auto& [index, code] : codes)
        request.topics.back().partitions.push_back({.partition_index = index, .timestamp = timestamp});
      wire::ListOffsetsResponse response;
      const auto frame = exchange(leader, MessagePair(request, response));
      if (!frame) continue;
      for (const auto& topic : response.topics) {
        for (const auto& found : topic.partitions) {
          if (!codes.contains(found.partition_index)) continue;
          codes[found.partition_index] = found.error_code;
          if (found.error_code == ErrorCode::NONE)
            offsets[found.partition_index] = timestamp == kLargestTimestamp ? found.timestamp : found.offset;
        }
      }
      for (const auto& [index, code] : codes)
        if (code != ErrorCode::NONE) note_error(index, code);
    }
  }
}

// The stable offset is read last, so that records which arrive in between do not look hidden.
std::vector<std::int32_t> RangeReader::find_open_transactions(const OffsetSpans& spans) {
  std::vector<std::int32_t> partitions, open;
  for (const auto& [index, span] : spans) partitions.push_back(index);
  ByPartition ends = list_offsets(partitions, operations::kLatestTimestamp, true);
  std::erase_if(partitions, [&](std::int32_t index) { return ends[index] <= spans.at(index).end; });
  for (const auto& [index, stable] : list_offsets(partitions, operations::kLatestTimestamp))
    if (stable < ends[index]) open.push_back(index);
  return open;
}

bool RangeReader::read(OffsetSpans& spans, Deadline deadline, const Visitor& visit) {
  Reading reading{spans, deadline, visit};
  for (const auto& [index, span] : spans)
    if (!span.is_empty()) reading.wanted.insert(index);
  reading.share_bytes = std::clamp(kFetchBytesMax / (reading.wanted.size() + 1), kShareBytesMin, kShareBytesMax);
  std::deque<std::int32_t> queue(reading.wanted.begin(), reading.wanted.end());
  for (bool is_first = true; !queue.empty(); follow_leaders()) {
    std::map<std::string, std::vector<std::int32_t>> by_leader;
    for (std::size_t count = 0; count < kFetchPartitionsMax && !queue.empty(); ++count, queue.pop_front())
      if (reading.wanted.contains(queue.front()) && is_healthy(queue.front()))
        by_leader[leaders_[queue.front()]].push_back(queue.front());
    for (auto& [leader, partitions] : by_leader) {
      if (!std::exchange(is_first, false) && reading.is_late()) return false;
      fetch(partitions, reading);
      if (reading.is_stopped) return false;
      // Only the first partition of a request is sure to get a batch.
      std::ranges::rotate(partitions, partitions.begin() + 1);
      queue.insert(queue.end(), partitions.begin(), partitions.end());
    }
  }
  return true;
}

void RangeReader::fetch(const std::vector<std::int32_t>& partitions, Reading& reading) {
  wire::FetchRequest request{
      .max_wait_ms = kFetchWaitMs, .min_bytes = 1, .max_bytes = kFetchBytesMax, .isolation_level = kOnlyCommitted};
  request.topics.push_back({.topic = topic_, .topic_id = topic_id_});
  for (const std::int32_t index : partitions) {
    request.topics.back().partitions.push_back({.partition = index,
                                                .fetch_offset = reading.spans[index].begin,
                                                .partition_max_bytes = static_cast<std::int32_t>(reading.share_bytes)});
  }
  wire::FetchResponse response;
  const auto frame = exchange(leaders_[partitions.front()], MessagePair(request, response));
  if (!frame) return;
  if (response.error_code != ErrorCode::NONE)
    for (const std::int32_t index : partitions) note_error(index, response.error_code);
  reading.has_advanced = reading.has_starved = false;
  for (const auto& topic : response.responses)
    for (const auto& data : topic.partitions)
      if (!reading.is_stopped && reading.wanted.contains(data.partition_index)) take(data, reading);
  if (reading.has_starved) reading.share_bytes = std::min(2 * reading.share_bytes, kShareBytesMax);
  if (!reading.has_advanced) std::this_thread::sleep_for(kIdlePause);  // A quota gives empty responses at once.
}

void RangeReader::take(const wire::FetchResponse::PartitionData& data, Reading& reading) {
  const std::int32_t index = data.partition_index;
  OffsetSpan& span = reading.spans[index];
  std::int64_t position = span.begin;
  // Retention may have deleted the beginning of the span.
  if (data.error_code == ErrorCode::OFFSET_OUT_OF_RANGE)
    position = list_offsets({index}, operations::kEarliestTimestamp)[index];
  if (data.error_code != ErrorCode::NONE && position <= span.begin) return note_error(index, data.error_code);
  std::vector<FetchedRecords::Aborted> aborted;
  if (data.aborted_transactions)
    for (const auto& one : *data.aborted_transactions) aborted.push_back({one.producer_id, one.first_offset});
  Next next = Next::record;
  const auto wants_more =
      records_.read(data.records.bytes, std::move(aborted), position, [&](const wire::RecordView& record) {
        if (record.offset.value >= span.end) return false;
        next = reading.visit(index, record);
        reading.is_stopped = next == Next::stop || reading.is_late();
        return next != Next::partition && !reading.is_stopped && position < span.end;
      });
  (position > span.begin ? reading.has_advanced : reading.has_starved) = true;
  span.begin = std::min(position, span.end);
  if (!wants_more && !span.is_empty()) problems_.emplace(index, wants_more.error());
  if (!wants_more || !*wants_more || next == Next::fetched || span.is_empty()) reading.wanted.erase(index);
}

}  // namespace muir::server
