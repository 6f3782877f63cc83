#include "server/client/records/topic_reader.h"

#include <algorithm>
#include <chrono>
#include <set>
#include <thread>

#include <fmt/format.h>

#include "wire/schema/fetch_request.h"
#include "wire/schema/fetch_response.h"
#include "wire/schema/list_offsets_request.h"
#include "wire/schema/list_offsets_response.h"

namespace muir::server {
namespace {

using wire::ErrorCode;

constexpr std::int64_t kLatest = -1, kEarliest = -2;
constexpr std::int8_t kReadCommitted = 1;
constexpr std::int32_t kPartitionBytes = 1 << 20;
constexpr int kWaitMs = 500;
constexpr std::chrono::milliseconds kFetchBackoff{100};
constexpr int kTriesMax = 100;
constexpr std::chrono::seconds kSilenceMax{120};  // The brokers may be unreachable for this long, as during a restart.

// Returns whether another leader, or the same one later, may accept the request.
bool is_retriable_for_fetch(ErrorCode error) {
  return error == ErrorCode::NOT_LEADER_OR_FOLLOWER || error == ErrorCode::LEADER_NOT_AVAILABLE ||
         error == ErrorCode::UNKNOWN_TOPIC_OR_PARTITION || error == ErrorCode::UNKNOWN_TOPIC_ID ||
         error == ErrorCode::OFFSET_NOT_AVAILABLE || error == ErrorCode::FENCED_LEADER_EPOCH ||
         error == ErrorCode::UNKNOWN_LEADER_EPOCH || error == ErrorCode::KAFKA_STORAGE_ERROR;
}

}  // namespace

void TopicReader::assign(const std::map<std::int32_t, std::int64_t>& offsets) {
  partitions_.clear();
  ends_.reset();
  for (const auto& [index, offset] : offsets) partitions_[index].position = offset;
}

std::map<std::int32_t, std::int64_t> TopicReader::positions() const {
  std::map<std::int32_t, std::int64_t> offsets;
  for (const auto& [index, partition] : partitions_) offsets[index] = partition.position;
  return offsets;
}

// A new leader does not know the newest committed records for a moment: its responses to Fetch end before them.  It
// does not respond to ListOffsets until it knows them.
ClientResult<bool> TopicReader::has_read_all() {
  if (!ends_) {
    if (!std::ranges::all_of(partitions_, [](const auto& entry) { return entry.second.is_at_end; })) return false;
    std::vector<std::int32_t> indexes;
    indexes.reserve(partitions_.size());
    for (const auto& [index, partition] : partitions_) indexes.push_back(index);
    auto ends = list_offsets(indexes, kLatest);
    if (!ends) return ends.error();
    ends_ = std::move(*ends);
  }
  return std::ranges::all_of(partitions_,
                             [&](const auto& entry) { return entry.second.position >= ends_->at(entry.first); });
}

ClientResult<std::map<std::int32_t, std::int64_t>> TopicReader::find_offsets(
    const std::vector<std::int32_t>& partitions, OffsetChoice choice) {
  using enum OffsetChoice::Kind;
  constexpr std::int64_t kUnknown = -1;
  const auto list = [&](std::int64_t timestamp) { return list_offsets(partitions, timestamp); };
  if (choice.kind == offset) {
    std::map<std::int32_t, std::int64_t> offsets;
    for (const std::int32_t index : partitions) offsets[index] = choice.value;
    return offsets;
  }
  auto offsets = list(choice.kind == beginning ? kEarliest : choice.kind == timestamp ? choice.value : kLatest);
  if (!offsets || choice.kind == beginning || choice.kind == end) return offsets;
  // These offsets apply if no record is that new, or if the partition has fewer records.
  const auto bound = list(choice.kind == timestamp ? kLatest : kEarliest);
  if (!bound) return bound.error();
  for (auto& [index, found] : *offsets) {
    if (choice.kind == before_end) found = std::max(found - choice.value, bound->at(index));
    if (choice.kind == timestamp && found == kUnknown) found = bound->at(index);
  }
  return offsets;
}

ClientResult<std::map<std::int32_t, std::int64_t>> TopicReader::list_offsets(
    const std::vector<std::int32_t>& partitions, std::int64_t timestamp) {
  std::map<std::int32_t, std::int64_t> offsets;
  for (int tries = 0; tries < kTriesMax; ++tries) {
    std::set<std::string> leaders;
    for (const std::int32_t index : partitions)
      if (!offsets.contains(index)) leaders.insert(topic_.leader_of(index));
    for (const std::string& leader : leaders) {
      const auto asked = ask_for_offsets(leader, partitions, timestamp, offsets);
      if (!asked) return asked.error();
    }
    if (offsets.size() == partitions.size()) return offsets;
    const auto looked_up = look_up_leaders();
    if (!looked_up) return looked_up.error();
  }
  return client_error(fmt::format(
      "the brokers reject requests for the partitions of topic {} that the cluster says they lead", topic_.topic()));
}

ClientResult<> TopicReader::ask_for_offsets(const std::string& leader, const std::vector<std::int32_t>& partitions,
                                            std::int64_t timestamp, std::map<std::int32_t, std::int64_t>& offsets) {
  const auto broker = topic_.broker(leader);
  if (!broker) return {};
  wire::ListOffsetsRequest request;
  request.replica_id = -1;
  request.isolation_level = kReadCommitted;
  auto& topic = request.topics.emplace_back();
  topic.name = topic_.topic();
  for (const std::int32_t index : partitions)
    if (!offsets.contains(index) && topic_.leader_of(index) == leader)
      topic.partitions.push_back({.partition_index = index, .timestamp = timestamp});
  const auto response = (*broker)->call<wire::ListOffsetsResponse>(request);
  if (!response) return {};
  for (const auto& of_topic : response->topics) {
    for (const auto& partition : of_topic.partitions) {
      if (partition.error_code == ErrorCode::NONE)
        offsets[partition.partition_index] = partition.offset;
      else if (!is_retriable_for_fetch(partition.error_code))
        return client_error(fmt::format("partition {} of topic {}: {}", partition.partition_index, topic_.topic(),
                                        name(partition.error_code)),
                            partition.error_code);
    }
  }
  return {};
}

ClientResult<bool> TopicReader::poll(const Consumer& consume) {
  std::set<std::string> leaders;
  for (const auto& [index, partition] : partitions_) leaders.insert(topic_.leader_of(index));
  if (leaders.empty()) std::this_thread::sleep_for(std::chrono::milliseconds(kWaitMs));
  for (const std::string& leader : leaders) {
    const auto wants_more = fetch(leader, consume, kWaitMs / static_cast<int>(leaders.size()));
    if (!wants_more || !*wants_more) return wants_more;
  }
  return true;
}

wire::FetchRequest TopicReader::request_for(const std::string& leader) const {
  wire::FetchRequest request;
  request.min_bytes = 1;
  request.max_bytes = options_.response_bytes_max;
  request.isolation_level = kReadCommitted;
  auto& topic = request.topics.emplace_back();
  topic.topic = topic_.topic();
  topic.topic_id = topic_.topic_id();
  for (const auto& [index, partition] : partitions_) {
    if (topic_.leader_of(index) != leader) continue;
    auto& wanted = topic.partitions.emplace_back();
    wanted.partition = index;
    wanted.fetch_offset = partition.position;
    wanted.partition_max_bytes = kPartitionBytes;
  }
  return request;
}

ClientResult<bool> TopicReader::look_up_leaders() {
  if (!topic_.may_retry())
    return client_error(fmt::format("the leaders of topic {} did not respond in time", topic_.topic()));
  std::this_thread::sleep_for(kFetchBackoff);
  const auto refreshed = topic_.refresh();
  const auto now = std::chrono::steady_clock::now();
  if (refreshed)
    silent_since_.reset();
  else if (!silent_since_)
    silent_since_ = now;
  else if (now - *silent_since_ > kSilenceMax)
    return refreshed.error();
  return true;
}

ClientResult<bool> TopicReader::fetch(const std::string& leader, const Consumer& consume, int wait_ms) {
  const auto broker = topic_.broker(leader);
  if (!broker) return look_up_leaders();
  wire::FetchRequest request = request_for(leader);
  request.max_wait_ms = wait_ms;
  const auto response = (*broker)->call<wire::FetchResponse>(request);
  if (!response || is_retriable_for_fetch(response->error_code)) return look_up_leaders();
  if (response->error_code != ErrorCode::NONE)
    return client_error(fmt::format("Fetch from {} failed: {}", leader, name(response->error_code)));
  bool has_other_leader = false;
  std::vector<std::int32_t> out_of_range;
  for (const auto& topic : response->responses) {
    for (const auto& data : topic.partitions) {
      if (is_retriable_for_fetch(data.error_code)) {
        has_other_leader = true;
      } else if (data.error_code == ErrorCode::OFFSET_OUT_OF_RANGE) {
        out_of_range.push_back(data.partition_index);
      } else {
        const auto wants_more = take(data, consume);
        if (!wants_more || !*wants_more) return wants_more;
      }
    }
  }
  for (const std::int32_t index : out_of_range) {
    const auto moved = go_back_to_log(index, partitions_[index]);
    if (!moved) return moved.error();
  }
  if (has_other_leader) return look_up_leaders();
  return true;
}

ClientResult<bool> TopicReader::take(const wire::FetchResponse::PartitionData& data, const Consumer& consume) {
  const auto found = partitions_.find(data.partition_index);
  if (found == partitions_.end()) return true;
  const auto failed = [&](std::string_view why) {
    return client_error(fmt::format("partition {} of topic {}: {}", data.partition_index, topic_.topic(), why),
                        data.error_code);
  };
  if (data.error_code != ErrorCode::NONE) return failed(name(data.error_code));
  std::vector<FetchedRecords::Aborted> aborted;
  if (data.aborted_transactions)
    for (const auto& one : *data.aborted_transactions) aborted.push_back({one.producer_id, one.first_offset});
  Partition& partition = found->second;
  auto wants_more = records_.read(data.records.bytes, std::move(aborted), partition.position,
                                  [&](const wire::RecordView& record) { return consume(found->first, record); });
  if (!wants_more) return failed(wants_more.error().message);
  const std::int64_t end = data.last_stable_offset >= 0 ? data.last_stable_offset : data.high_watermark;
  partition.is_at_end = partition.position >= end;
  return wants_more;
}

// Moves the position back into the log: retention has removed the record there, or it never existed.
ClientResult<> TopicReader::go_back_to_log(std::int32_t index, Partition& partition) {
  const auto begin = find_offsets({index}, {OffsetChoice::Kind::beginning, 0});
  if (!begin) return begin.error();
  const auto end = find_offsets({index}, {OffsetChoice::Kind::end, 0});
  if (!end) return end.error();
  const std::int64_t next = partition.position < begin->at(index) ? begin->at(index) : end->at(index);
  if (options_.on_reset) options_.on_reset(index, partition.position, next);
  partition.position = next;
  return {};
}

}  // namespace muir::server
