#include "server/client/records/topic_reader.h"

#include <algorithm>
#include <chrono>

#include <fmt/format.h>

#include "wire/schema/fetch_request.h"
#include "wire/schema/fetch_response.h"
#include "wire/schema/list_offsets_request.h"
#include "wire/schema/list_offsets_response.h"

namespace muir::server {
namespace {

using std::chrono::steady_clock;
using wire::ErrorCode;

constexpr std::int64_t kLatest = -1, kEarliest = -2, kLargestTime = -3;
constexpr std::int8_t kReadUncommitted = 0, kReadCommitted = 1;
constexpr std::int32_t kPartitionBytes = 1 << 20;
constexpr std::int32_t kFetchedBytesMax = 50 << 20;

// Returns whether another leader, or the same one later, may accept the request.
bool is_retriable_for_fetch(ErrorCode error) {
  return error == ErrorCode::NOT_LEADER_OR_FOLLOWER || error == ErrorCode::LEADER_NOT_AVAILABLE ||
         error == ErrorCode::UNKNOWN_TOPIC_OR_PARTITION || error == ErrorCode::UNKNOWN_TOPIC_ID ||
         error == ErrorCode::OFFSET_NOT_AVAILABLE || error == ErrorCode::FENCED_LEADER_EPOCH ||
         error == ErrorCode::UNKNOWN_LEADER_EPOCH || error == ErrorCode::KAFKA_STORAGE_ERROR ||
         error == ErrorCode::REPLICA_NOT_AVAILABLE || error == ErrorCode::REQUEST_TIMED_OUT;
}

}  // namespace

void TopicReader::assign(const std::vector<std::int32_t>& partitions, OffsetChoice start, const Offsets& known) {
  partitions_.clear();
  topic_.forget_problems();
  start_ = start;
  for (const std::int32_t index : partitions) {
    Partition& partition = partitions_[index];
    if (known.contains(index))
      partition = {Step::fetch, known.at(index)};
    else if (start.kind == OffsetChoice::Kind::offset)
      partition = {Step::fetch, start.value};
  }
}

TopicReader::Offsets TopicReader::positions() const {
  Offsets offsets;
  for (const auto& [index, partition] : partitions_)
    if (partition.step != Step::find_start) offsets[index] = partition.position;
  return offsets;
}

std::int64_t TopicReader::offsets_left() const {
  std::int64_t count = 0;
  for (const auto& [index, partition] : partitions_) {
    const std::int64_t end = std::min(partition.readable_end, options_.end_offset.value_or(INT64_MAX));
    count += std::max<std::int64_t>(end - partition.position, 0);
  }
  return count;
}

std::vector<std::int32_t> TopicReader::held_partitions() const {
  std::vector<std::int32_t> held = partitions_at(Step::finished);
  std::erase_if(held, [this](std::int32_t index) {
    const Partition& partition = partitions_.at(index);
    return partition.readable_end >= std::min(partition.high_watermark, options_.end_offset.value_or(INT64_MAX)) ||
           partition.position >= partition.high_watermark;
  });
  return held;
}

bool TopicReader::is_finished() const { return partitions_at(Step::finished).size() == partitions_.size(); }

bool TopicReader::has_healthy_partition() const {
  return std::ranges::any_of(partitions_, [this](const auto& entry) {
    return entry.second.step != Step::finished && !topic_.has_problem(entry.first);
  });
}

std::vector<std::int32_t> TopicReader::partitions_at(Step step) const {
  std::vector<std::int32_t> found;
  for (const auto& [index, partition] : partitions_)
    if (partition.step == step) found.push_back(index);
  return found;
}

ClientResult<bool> TopicReader::poll(const Consumer& consume, std::chrono::milliseconds wait) {
  if (const auto found = find_starts(); !found) return found.error();
  topic_.recover();
  const auto leaders = topic_.ready(partitions_at(Step::fetch));
  for (const auto& [leader, partitions] : leaders) {
    auto wants_more = fetch(leader, partitions, consume, wait / std::ssize(leaders));
    if (!wants_more || !*wants_more) return wants_more;
  }
  if (const auto moved = return_to_log(); !moved) return moved.error();
  if (const auto found = find_ends(); !found) return found.error();
  return true;
}

ClientResult<> TopicReader::find_starts() {
  using Kind = OffsetChoice::Kind;
  const auto partitions = partitions_at(Step::find_start);
  const bool is_by_time = start_.kind == Kind::timestamp, is_relative = start_.kind == Kind::before_end;
  // These offsets also apply if no record is that new, or if the partition has fewer records.
  const auto bounds = list_offsets(partitions, is_by_time || start_.kind == Kind::end ? kLatest : kEarliest);
  if (!bounds) return bounds.error();
  auto found = is_by_time || is_relative ? list_offsets(partitions, is_by_time ? start_.value : kLatest) : bounds;
  if (!found) return found.error();
  if (options_.skips_before)
    if (auto checked = find_deleted_starts(*found); !checked) return checked;
  for (const auto& [index, offset] : *found) {
    if (!bounds->contains(index)) continue;
    const std::int64_t bound = bounds->at(index);
    partitions_[index] = {Step::fetch, offset < 0    ? bound
                                       : is_relative ? std::max(offset - start_.value, bound)
                                                     : offset};
  }
  return {};
}

// A broker also finds no offset for a time if the first record of that time is deleted and its segment is still there.
// Such a partition is read from its beginning.  One with a problem is removed from `found`, and is tried again.
ClientResult<> TopicReader::find_deleted_starts(Offsets& found) {
  std::vector<std::int32_t> doubtful;
  for (const auto& [index, offset] : found)
    if (offset < 0) doubtful.push_back(index);
  const auto begins = list_offsets(doubtful, kEarliest);
  if (!begins) return begins.error();
  std::erase_if(doubtful, [&](std::int32_t index) { return begins->contains(index) && begins->at(index) == 0; });
  const auto largest = list_offsets(doubtful, kLargestTime);
  if (!largest) return largest.error();
  for (const std::int32_t index : doubtful) {
    if (!begins->contains(index) || !largest->contains(index))
      found.erase(index);
    else if (largest->at(index) >= start_.value)
      found[index] = begins->at(index);
  }
  return {};
}

// A new leader does not know the newest committed records for a moment: its responses to Fetch end before them.  It
// does not respond to ListOffsets until it knows them.
ClientResult<> TopicReader::find_ends() {
  const auto ends = list_offsets(partitions_at(Step::find_end), kLatest);
  if (!ends) return ends.error();
  for (const auto& [index, end] : *ends) {
    Partition& partition = partitions_[index];
    partition.end = end;
    partition.step = partition.position >= end ? Step::finished : Step::fetch;
    topic_.note_success(index);
  }
  return {};
}

// Moves positions back into the log: retention has removed the record there, or it never existed.
ClientResult<> TopicReader::return_to_log() {
  const auto partitions = partitions_at(Step::return_to_log);
  const auto begins = list_offsets(partitions, kEarliest);
  if (!begins) return begins.error();
  const auto ends = list_offsets(partitions, kLatest);
  if (!ends) return ends.error();
  for (const auto& [index, begin] : *begins) {
    if (!ends->contains(index)) continue;
    Partition& partition = partitions_[index];
    const std::int64_t next = partition.position < begin ? begin : ends->at(index);
    if (options_.on_reset) options_.on_reset(index, partition.position, next);
    partition = {Step::fetch, next};
  }
  return {};
}

ClientResult<> TopicReader::note_error(std::int32_t partition, ErrorCode error) {
  if (!is_retriable_for_fetch(error))
    return client_error(fmt::format("partition {} of topic {}: {}", partition, topic_.topic(), name(error)), error);
  topic_.note_problem(partition, error, steady_clock::now());
  return {};
}

ClientResult<TopicReader::Offsets> TopicReader::list_offsets(const std::vector<std::int32_t>& partitions,
                                                             std::int64_t timestamp) {
  // The first or the latest record of a range of time may be behind an open transaction.
  const bool is_for_skipping = options_.skips_before && timestamp != kLatest;
  Offsets offsets;
  for (const auto& [leader, indexes] : topic_.ready(partitions)) {
    wire::ListOffsetsRequest request;
    request.replica_id = -1;
    request.isolation_level = options_.reads_uncommitted || is_for_skipping ? kReadUncommitted : kReadCommitted;
    auto& topic = request.topics.emplace_back();
    topic.name = topic_.topic();
    for (const std::int32_t index : indexes)
      topic.partitions.push_back({.partition_index = index, .timestamp = timestamp});
    const auto response = topic_.links().call<wire::ListOffsetsResponse>(leader, request);
    if (!response) {
      for (const std::int32_t index : indexes) topic_.note_problem(index, response.error(), steady_clock::now());
      continue;
    }
    for (const auto& of_topic : response->topics) {
      for (const auto& partition : of_topic.partitions) {
        if (!std::ranges::binary_search(indexes, partition.partition_index)) continue;
        if (partition.error_code == ErrorCode::NONE)
          offsets[partition.partition_index] = timestamp == kLargestTime ? partition.timestamp : partition.offset;
        else if (const auto noted = note_error(partition.partition_index, partition.error_code); !noted)
          return noted.error();
      }
    }
  }
  return offsets;
}

wire::FetchRequest TopicReader::request_for(const std::vector<std::int32_t>& partitions) const {
  wire::FetchRequest request;
  request.min_bytes = 1;
  request.max_bytes = kFetchedBytesMax;
  request.isolation_level = options_.reads_uncommitted ? kReadUncommitted : kReadCommitted;
  auto& topic = request.topics.emplace_back();
  topic.topic = topic_.topic();
  topic.topic_id = topic_.topic_id();
  for (const std::int32_t index : partitions) {
    auto& wanted = topic.partitions.emplace_back();
    wanted.partition = index;
    wanted.fetch_offset = partitions_.at(index).position;
    wanted.partition_max_bytes = kPartitionBytes;
  }
  return request;
}

ClientResult<bool> TopicReader::fetch(const std::string& leader, const std::vector<std::int32_t>& partitions,
                                      const Consumer& consume, std::chrono::milliseconds wait) {
  wire::FetchRequest request = request_for(partitions);
  request.max_wait_ms = static_cast<std::int32_t>(wait.count());
  const auto response = topic_.links().call<wire::FetchResponse>(leader, request);
  if (!response) {
    for (const std::int32_t index : partitions) topic_.note_problem(index, response.error(), steady_clock::now());
    return true;
  }
  if (response->error_code != ErrorCode::NONE) {
    for (const std::int32_t index : partitions)
      if (const auto noted = note_error(index, response->error_code); !noted) return noted.error();
    return true;
  }
  for (const auto& topic : response->responses) {
    for (const auto& data : topic.partitions) {
      if (!std::ranges::binary_search(partitions, data.partition_index)) continue;
      Partition& partition = partitions_[data.partition_index];
      if (data.error_code == ErrorCode::OFFSET_OUT_OF_RANGE) {
        partition.step = Step::return_to_log;
      } else if (data.error_code != ErrorCode::NONE) {
        if (const auto noted = note_error(data.partition_index, data.error_code); !noted) return noted.error();
      } else if (auto wants_more = take(data, partition, consume); !wants_more || !*wants_more) {
        return wants_more;
      }
    }
  }
  return true;
}

ClientResult<bool> TopicReader::take(const wire::FetchResponse::PartitionData& data, Partition& partition,
                                     const Consumer& consume) {
  const std::int32_t index = data.partition_index;
  topic_.note_success(index);
  std::vector<FetchedRecords::Aborted> aborted;
  if (data.aborted_transactions)
    for (const auto& one : *data.aborted_transactions) aborted.push_back({one.producer_id, one.first_offset});
  std::optional<std::int64_t> stopped_at;
  const auto pass_on = [&](const wire::RecordView& record) {
    if ((options_.end_timestamp && record.timestamp >= *options_.end_timestamp) ||
        (options_.end_offset && record.offset.value >= *options_.end_offset))
      stopped_at = record.offset.value;
    const bool is_skipped = (options_.skips_before && record.timestamp < *options_.skips_before) ||
                            (options_.skips_from && record.timestamp >= *options_.skips_from);
    return !stopped_at && (is_skipped || consume(index, record));
  };
  auto wants_more = records_.read(data.records.bytes, std::move(aborted), partition.position, pass_on);
  if (!wants_more)
    return client_error(fmt::format("partition {} of topic {}: {}", index, topic_.topic(), wants_more.error().message));
  if (stopped_at) {
    partition = {Step::finished, *stopped_at};
    return true;
  }
  const bool has_stable_end = data.last_stable_offset >= 0 && !options_.reads_uncommitted;
  partition.readable_end = has_stable_end ? data.last_stable_offset : data.high_watermark;
  partition.high_watermark = data.high_watermark;
  if (options_.stops_at_end && partition.position >= partition.end.value_or(partition.readable_end))
    partition.step = partition.end ? Step::finished : Step::find_end;
  return wants_more;
}

}  // namespace muir::server
