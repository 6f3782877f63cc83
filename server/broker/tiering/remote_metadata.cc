#include "server/broker/tiering/remote_metadata.h"

#include <algorithm>
#include <utility>

#include "server/kraft/channel/system_topic_creation.h"
#include "server/replica/partitions/special_timestamp.h"
#include "storage/log/state_records.h"
#include "storage/tiering/remote_records.h"
#include "wire/record/batch_builder.h"

namespace muir::server {
namespace {

constexpr std::chrono::milliseconds kMetadataCommitTimeout{10'000};
constexpr std::chrono::milliseconds kMetadataRequestTimeout{15'000};
constexpr std::size_t kRemoteBatchBytesMax = 16 << 20;  // After decompression.

std::int64_t steady_ms_of(Instant time) { return time.time_since_epoch() / std::chrono::milliseconds{1}; }

void clear_metadata_trouble(PartitionId partition) {
  troubles().clear(Job::tiered_metadata,
                   subject_of({std::string(storage::kRemoteLogMetadataTopic), kZeroUuid, partition}));
}

Result<OwnedBytes> batch_of(const storage::RemotePartition& partition,
                            const std::vector<storage::RemoteSegment>& segments) {
  wire::BatchBuilder builder({});
  for (const storage::RemoteSegment& segment : segments) {
    const OwnedBytes value = storage::encode_remote_record({partition, segment});
    const auto added = builder.append({.timestamp = segment.event_timestamp_ms, .value = ByteView(value)});
    if (!added) return added.error();
  }
  return builder.build();
}

}  // namespace

RemoteMetadata::RemoteMetadata(TieringContext& context, const NodeDialer& dialer)
    : context_(context),
      consumer_(context.broker.replicas, dialer, {.timeout = kMetadataRequestTimeout, .checks_leader_epoch = true}),
      producer_(context.broker.replicas, dialer,
                {.commit_timeout = kMetadataCommitTimeout, .response_timeout = kMetadataRequestTimeout}) {}

const TopicImage* RemoteMetadata::topic() const {
  return context_.image().topics.find(StoredTopicView(storage::kRemoteLogMetadataTopic));
}

std::optional<PartitionKey> RemoteMetadata::place_of(const PartitionKey& key) const {
  const TopicImage* const known = topic();
  const auto count = known == nullptr ? 0 : static_cast<std::int32_t>(known->partitions.size());
  if (count == 0) return std::nullopt;
  return PartitionKey{known->id, storage::metadata_partition_of(key.topic_id, key.partition, count)};
}

std::optional<InternalConsumer::Source> RemoteMetadata::source_of(const PartitionKey& place) const {
  const TopicImage* const known = context_.image().topics.find(place.topic_id);
  if (known == nullptr || context_.is_stopping) return std::nullopt;
  return InternalConsumer::Source{context_.image(), context_.settings.self, context_.settings.listener, *known,
                                  place.partition};
}

void RemoteMetadata::warn(std::string_view event, PartitionId metadata_partition, std::string_view error) {
  context_.warn(Job::tiered_metadata, event,
                {std::string(storage::kRemoteLogMetadataTopic), kZeroUuid, metadata_partition}, error);
}

Task<bool> RemoteMetadata::ensure_topic() {
  if (topic() != nullptr) co_return true;
  NewSystemTopic wanted{std::string(storage::kRemoteLogMetadataTopic),
                        static_cast<std::int32_t>(context_.settings.topic_partitions),
                        static_cast<std::int16_t>(context_.settings.topic_replicas)};
  wanted.settings["min.insync.replicas"] = std::to_string(context_.settings.topic_min_isr);
  wanted.settings["retention.ms"] = std::to_string(context_.settings.topic_retention_ms);
  const ApiError error = co_await create_system_topic(context_.broker.controller, wanted);
  if (error.failed() && error.code != wire::ErrorCode::REQUEST_TIMED_OUT)
    warn("Cannot create the topic of the remote log metadata yet", PartitionId{0}, *error.message);
  if (!error.failed()) clear_metadata_trouble(PartitionId{0});
  co_return topic() != nullptr;
}

const storage::RemoteSegments* RemoteMetadata::segments_of(const PartitionKey& key) const {
  const auto place = place_of(key);
  const auto table = place ? tables_.find(*place) : tables_.end();
  if (table == tables_.end() || !table->second.is_loaded) return nullptr;
  const auto entry = table->second.entries.find(key);
  return entry == table->second.entries.end() ? &no_segments_ : &entry->second.segments;
}

const storage::RemoteSegment* RemoteMetadata::find(const PartitionKey& key, const Uuid& id) const {
  const storage::RemoteSegments* const segments = segments_of(key);
  return segments == nullptr ? nullptr : segments->find(id);
}

std::int64_t RemoteMetadata::settled_ms() const {
  return steady_ms_of(context_.now() - context_.settings.late_write_time());
}

Task<bool> RemoteMetadata::catch_up(PartitionKey key, Instant since) {
  const auto place = place_of(key);
  if (!place) co_return false;
  co_return co_await read_up_to(*place, since, kNoOffset);
}

Task<bool> RemoteMetadata::catch_up(PartitionId metadata_partition, Instant since) {
  if (topic() == nullptr) co_return false;
  const PartitionKey place{topic()->id, metadata_partition};
  co_return co_await read_up_to(place, since, kNoOffset);
}

// Callers that have waited behind a failed read fail with it, so that a silent leader costs one time-out.
Task<bool> RemoteMetadata::read_up_to(PartitionKey place, Instant since, Offset end_min) {
  Table& table = tables_[place];
  table.source = place;
  const auto turn = co_await table.reads.turn();
  if (table.is_loaded && table.last_success_began > since && table.next_offset >= end_min) co_return true;
  if (table.last_failure_ended > since) co_return false;
  const Instant began = context_.now();
  const Outcome read = co_await read_new_records(table, end_min);
  if (!read) {
    table.last_failure_ended = context_.now();
    warn("Failed to read the remote log metadata", place.partition, read.error());
    co_return false;
  }
  table.is_loaded = true;
  clear_metadata_trouble(place.partition);
  table.last_success_began = began;
  co_return true;
}

Task<InternalConsumer::Outcome<Offset>> RemoteMetadata::list_offset(PartitionKey place, std::int64_t timestamp) {
  const auto source = source_of(place);
  if (!source) co_return std::string("the topic does not exist");
  co_return co_await consumer_.list_offset(*source, timestamp);
}

// The high watermark in a new leader's response to Fetch can be too low.  A table without some of its segments would
// raise log starts, so the end of the first read comes from ListOffsets.
Task<RemoteMetadata::Outcome> RemoteMetadata::read_new_records(Table& table, Offset end_min) {
  if (!table.is_loaded) {
    const auto start = co_await list_offset(table.source, kEarliestTimestamp);
    if (!start) co_return start.error();
    const auto end = co_await list_offset(table.source, kLatestTimestamp);
    if (!end) co_return end.error();
    table.next_offset = std::max(table.next_offset, *start);
    end_min = std::max(end_min, *end);
  }
  for (bool is_first = true; is_first || table.next_offset < end_min; is_first = false) {
    const auto source = source_of(table.source);
    if (!source) co_return std::string("the topic does not exist");
    const Offset from = table.next_offset;
    const auto read = co_await consumer_.read(*source, from, std::chrono::milliseconds{0});
    if (!read) co_return read.error();
    if (read->is_out_of_range) {
      table.is_loaded = false;
      table.entries.clear();
      table.next_offset = kNoOffset;
      co_return std::string("records were removed from the topic, so it is read again");
    }
    if (is_first) end_min = std::max(end_min, read->high_watermark);
    const auto applied = co_await apply(table, read->batches);
    if (!applied) co_return applied.error().message();
    if (table.next_offset == from && from < end_min) co_return std::string("the leader is not up to date yet");
  }
  co_return Outcome();
}

Task<Result<void>> RemoteMetadata::apply(Table& table, ByteView batches) {
  TurnBudget budget;
  storage::StateRecords records(batches, kRemoteBatchBytesMax);
  while (const wire::RecordView* const record = records.next()) {
    apply_record(table, record->value.value_or(ByteView()));
    if (budget.is_spent(2)) co_await budget.next();
  }
  table.next_offset = std::max(table.next_offset, records.end_offset());
  co_return records.error() ? records.error() : ok();
}

void RemoteMetadata::apply_record(Table& table, ByteView value) {
  auto record = storage::decode_remote_record(value);
  if (!record) return warn("Skipped a record of the remote log metadata", table.source.partition, "unknown format");
  const auto entry = table.entries.try_emplace(key_of(record->partition)).first;
  if (entry->second.segments.empty()) entry->second.topic = std::move(record->partition.topic);
  record->segment.event_timestamp_ms = steady_ms_of(context_.now());
  entry->second.segments.apply(record->segment);
  if (entry->second.segments.empty()) table.entries.erase(entry);
}

Task<bool> RemoteMetadata::write(storage::RemotePartition partition, std::vector<storage::RemoteSegment> segments,
                                 storage::RemoteState state) {
  if (segments.empty()) co_return true;
  for (storage::RemoteSegment& segment : segments) {
    segment.state = state;
    segment.broker = context_.settings.self;
    segment.event_timestamp_ms = context_.wall_ms();
  }
  auto batch = batch_of(partition, segments);
  const auto place = place_of(key_of(partition));
  const auto destination = source_of(place.value_or(PartitionKey()));
  if (!batch || !destination) co_return false;
  const Instant began = context_.now();
  const auto end = co_await producer_.produce(*destination, *batch);
  if (end) co_return co_await read_up_to(*place, began, *end);
  warn("Failed to write the remote log metadata", place->partition, end.error().message);
  co_return false;
}

std::vector<PartitionId> RemoteMetadata::led_here() const {
  std::vector<PartitionId> led;
  if (const TopicImage* const known = topic()) {
    for (const auto& [index, registration] : known->partitions)
      if (known->partition(index)->leader == context_.settings.self) led.push_back(index);
  }
  return led;
}

std::vector<storage::RemotePartition> RemoteMetadata::without_topic(PartitionId metadata_partition) const {
  std::vector<storage::RemotePartition> found;
  const auto table = topic() == nullptr ? tables_.end() : tables_.find({topic()->id, metadata_partition});
  if (table == tables_.end()) return found;
  for (const auto& [key, entry] : table->second.entries)
    if (context_.image().topics.find(key.topic_id) == nullptr)
      found.push_back({entry.topic, key.topic_id, key.partition});
  return found;
}

void RemoteMetadata::close() {
  consumer_.close();
  producer_.close();
}

}  // namespace muir::server
