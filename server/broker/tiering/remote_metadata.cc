#include "server/broker/tiering/remote_metadata.h"

#include <utility>

#include "server/kraft/channel/system_topic_creation.h"
#include "server/metadata/links/link_record.h"
#include "server/metadata/links/state_calls.h"
#include "server/metadata/state/deletions.h"
#include "server/replica/partitions/special_timestamp.h"
#include "storage/log/batches/state_records.h"
#include "storage/stores/file_store.h"
#include "storage/tiering/remote_records.h"
#include "wire/record/batch_builder.h"

namespace muir::server {
namespace {

constexpr std::chrono::milliseconds kMetadataCommitTimeout{10'000};

constexpr std::chrono::milliseconds kNewLeaderWait{2'000}, kNewLeaderPause{50};

constexpr std::int64_t kCheckpointRecordsMin = 100;

// Brokers learn of a new topic or leader one after the other, and a new leader must first learn its high watermark.
bool means_new_leader(wire::ErrorCode code) {
  using enum wire::ErrorCode;
  return code == UNKNOWN_TOPIC_OR_PARTITION || code == NOT_LEADER_OR_FOLLOWER || code == FENCED_LEADER_EPOCH ||
         code == UNKNOWN_LEADER_EPOCH || code == OFFSET_NOT_AVAILABLE;
}

std::string checkpoint_name(PartitionId place) { return "muir-remote-segments-" + std::to_string(place.value); }

bool has_value_at(ByteView batches, Offset offset, std::string_view value) {
  constexpr std::size_t kBatchBytesMax = 16 << 20;
  storage::StateRecords records(batches, kBatchBytesMax);
  while (const wire::RecordView* const record = records.next())
    if (record->offset == offset) return as_text(record->value.value_or(ByteView())) == value;
  return false;
}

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
      as_broker_(context.make_client(dialer)),
      as_manager_(context.make_client(context.broker.metadata_dialer.value_or(dialer), true)),
      files_(storage::open_file_store(context.settings.local_folder)) {}

void RemoteMetadata::close() {
  as_broker_.close();
  as_manager_.close();
}

// Either principal may be the one that has the permissions.
void RemoteMetadata::note_failure(const CallError& error, const InternalClient* used) {
  const bool is_denied = error.code == wire::ErrorCode::TOPIC_AUTHORIZATION_FAILED;
  if (used == &as_manager_ && (is_denied || !error.has_response())) client_ = &as_broker_;
  if (used == &as_broker_ && is_denied && context_.broker.metadata_dialer) client_ = &as_manager_;
}

// A table without some of its segments would raise log starts, so it needs the true end.
RemoteMetadata::Table::Table(RemoteMetadata& metadata, PartitionId place)
    : owner(metadata),
      replay(metadata.context_.shard.clock(), *this, {std::string(storage::kRemoteLogMetadataTopic), place},
             {.needs_true_end = true}) {}

const TopicImage* RemoteMetadata::topic() const {
  return context_.image().topics.find(StoredTopicView(storage::kRemoteLogMetadataTopic));
}

std::optional<PartitionId> RemoteMetadata::place_of(const PartitionKey& key) const {
  const TopicImage* const known = topic();
  const auto count = known == nullptr ? 0 : static_cast<std::int32_t>(known->partitions.size());
  if (count == 0) return std::nullopt;
  return storage::metadata_partition_of(key.topic_id, key.partition, count);
}

const RemoteMetadata::Table* RemoteMetadata::loaded_table(PartitionId place) const {
  const TopicImage* const known = topic();
  const auto table = known == nullptr ? tables_.end() : tables_.find(place);
  return table != tables_.end() && table->second.replay.has_loaded(known->id) ? &table->second : nullptr;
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
  const Table* const table = place ? loaded_table(*place) : nullptr;
  if (table == nullptr) return nullptr;
  const auto entry = table->entries.find(key);
  return entry == table->entries.end() ? &no_segments_ : &entry->second.segments;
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
  co_return co_await catch_up(*place, since);
}

// Callers that have waited behind a failed read fail with it, so that a silent leader costs one time-out.
Task<bool> RemoteMetadata::catch_up(PartitionId place, Instant since, Offset end_min) {
  if (topic() == nullptr) co_return false;
  Table& table = tables_.try_emplace(place, *this, place).first->second;
  const auto turn = co_await table.reads.turn();
  if (loaded_table(place) != nullptr && table.last_success_began > since && table.replay.end() >= end_min)
    co_return true;
  if (table.last_failure_ended > since) co_return false;
  const Instant began = context_.now();
  InternalClient* const client = client_;
  const bool has_failed_before = table.last_failure_ended > table.last_success_began;
  CallResult<> read;
  for (;;) {
    read = CallResult<>();
    if (!table.has_tried_checkpoint) read = co_await load_checkpoint(table);
    if (read) read = co_await table.replay.catch_up(*client, end_min, std::chrono::milliseconds{0});
    if (has_failed_before || !means_new_leader(read.error().code) || context_.is_stopping ||
        context_.now() - began > kNewLeaderWait)
      break;
    co_await context_.pauses.sleep(kNewLeaderPause);
  }
  // The records after the table's end may have been trimmed.
  if (read.error().code == wire::ErrorCode::OFFSET_OUT_OF_RANGE)
    read = co_await table.replay.catch_up(*client, end_min, std::chrono::milliseconds{0});
  if (!read) {
    note_failure(read.error(), client);
    table.last_failure_ended = context_.now();
    warn("Failed to read the remote log metadata", place, read.error().message);
    co_return false;
  }
  clear_metadata_trouble(place);
  table.last_success_began = began;
  if (table.records_until_checkpoint < 0)
    context_.tasks.spawn("checkpoint of remote segments", store_checkpoint(table));
  co_return true;
}

// A checkpoint counts only if the topic still has its last record.
Task<CallResult<>> RemoteMetadata::load_checkpoint(Table& table) {
  const NamedPartition& partition = table.replay.partition();
  const auto load = [&] { return StateEntries::load(*files_, checkpoint_name(partition.index)); };
  const auto stored = co_await pool_.run(load);
  table.records_until_checkpoint = kCheckpointRecordsMin;
  const Uuid topic_id = client_->leader_of(partition).topic_id;
  if (stored && stored->text("topic.id") == topic_id.to_string() && stored->number("end") > 0) {
    const Offset end{stored->number("end")};
    const auto latest = co_await client_->list_offset(partition, -1);
    if (!latest) co_return latest.error();
    const auto last = co_await client_->fetch(partition, end + -1, std::chrono::milliseconds{0});
    if (!last && last.error().code != wire::ErrorCode::OFFSET_OUT_OF_RANGE) co_return last.error();
    if (last && has_value_at(last->batches, end + -1, stored->text("last"))) {
      TurnBudget budget;
      for (const auto& entry : *stored) {
        if (budget.is_spent(2)) co_await budget.next();
        if (entry.first.empty()) std::ignore = table.apply({}, as_bytes(entry.second));
      }
      table.replay.resume(topic_id, end);
      table.records_until_checkpoint = kCheckpointRecordsMin + std::ssize(*stored);
    }
  }
  table.has_tried_checkpoint = true;
  co_return CallResult<>();
}

Task<void> RemoteMetadata::store_checkpoint(Table& table) {
  table.records_until_checkpoint = INT64_MAX;
  const auto turn = co_await table.reads.turn();
  const PartitionId place = table.replay.partition().index;
  std::int64_t records = 0;
  if (loaded_table(place) != nullptr) {
    std::erase_if(table.entries, [this](const auto& one) {
      return one.second.segments.empty() && context_.image().topics.find(one.first.topic_id) == nullptr;
    });
    StateEntryWriter stored({{"topic.id", topic()->id.to_string()},
                             {"end", std::to_string(table.replay.end().value)},
                             {"last", table.last_value}});
    // Only the holder of the turn changes the table.
    const auto write = [&] {
      for (const auto& [key, entry] : table.entries) {
        const storage::RemotePartition partition{entry.topic, key.topic_id, key.partition};
        entry.segments.for_each_record([&](const storage::RemoteSegment& record) {
          stored.add("", as_text(storage::encode_remote_record({partition, record})));
          ++records;
        });
      }
      std::ignore = files_->remove(checkpoint_name(place) + ".part");
      std::ignore = std::move(stored).store(*files_, checkpoint_name(place));  // Without it the next start reads more.
    };
    co_await pool_.run_paid(write);
  }
  table.records_until_checkpoint = kCheckpointRecordsMin + records;
}

Task<std::optional<std::vector<storage::RemoteRecord>>> RemoteMetadata::some_newest_segments() {
  constexpr std::size_t kSegmentsMax = 16;
  std::vector<storage::RemoteRecord> newest;
  bool has_read_all = topic() != nullptr;
  const auto count = has_read_all ? static_cast<std::int32_t>(topic()->partitions.size()) : 0;
  for (PartitionId place{0}; place.value < count && newest.size() < kSegmentsMax; ++place.value) {
    const bool is_read = co_await catch_up(place, context_.now());
    has_read_all &= is_read;
    if (!is_read) continue;
    for (const auto& [key, entry] : tables_.at(place).entries) {
      const storage::RemoteSegment* last = nullptr;
      for (const storage::RemoteSegment& segment : entry.segments.all())
        if (segment.state == storage::RemoteState::copy_finished) last = &segment;
      if (last != nullptr) newest.push_back({{entry.topic, key.topic_id, key.partition}, *last});
      if (newest.size() == kSegmentsMax) break;
    }
  }
  if (newest.empty() && !has_read_all) co_return std::nullopt;
  co_return newest;
}

void RemoteMetadata::Table::reset() {
  entries.clear();
  rewrite.reset();
  next_count_at = Offset{0};
}

CallResult<> RemoteMetadata::Table::apply(std::string_view /*key*/, std::optional<ByteView> value) {
  --records_until_checkpoint;
  last_value = as_text(value.value_or(ByteView()));
  auto record = storage::decode_remote_record(value.value_or(ByteView()));
  if (!record) {
    owner.warn("Skipped a record of the remote log metadata", replay.partition().index, "unknown format");
    return {};
  }
  const auto entry = entries.try_emplace(key_of(record->partition)).first;
  if (entry->second.segments.empty()) entry->second.topic = std::move(record->partition.topic);
  record->segment.event_timestamp_ms = steady_ms_of(owner.context_.now());
  entry->second.segments.apply(record->segment);
  if (entry->second.segments.empty() && entry->second.segments.deleted_end() == Offset{0}) entries.erase(entry);
  return {};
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
  if (!batch || !place || context_.is_stopping) co_return false;
  const NamedPartition destination{std::string(storage::kRemoteLogMetadataTopic), *place};
  const Instant began = context_.now();
  InternalClient* const client = client_;
  const auto end = co_await client->produce(destination, *batch, kMetadataCommitTimeout);
  if (end) co_return co_await catch_up(*place, began, *end);
  note_failure(end.error(), client);
  warn("Failed to write the remote log metadata", *place, end.error().message);
  co_return false;
}

Task<void> RemoteMetadata::trim(PartitionId place) {
  constexpr std::int64_t kRecordsMin = 1'000;
  constexpr std::int64_t kRecordsPerSegmentMax = 8;  // A stored segment has two, and a deleted one four.
  // Commands and brokers that are reading the old records get this long to finish.
  const auto delay = std::min<std::chrono::milliseconds>(context_.settings.orphan_delay, std::chrono::hours{1});
  Table& table = tables_.at(place);
  const NamedPartition& partition = table.replay.partition();
  if (table.rewrite && table.rewrite->ended_at + delay <= context_.now()) {
    const auto raised = co_await as_broker_.raise_log_start(partition, table.rewrite->start);
    if (raised) table.rewrite.reset();
  }
  // Brokers of Apache Kafka and of earlier releases would report a trimmed log as lost.
  if (table.rewrite || table.replay.end() < table.next_count_at ||
      !check_links_level(context_.image(), kLinksLevelOfState))
    co_return;
  const auto log_start = co_await as_broker_.list_offset(partition, kEarliestTimestamp);
  if (!log_start || loaded_table(place) == nullptr) co_return;
  const Offset start = table.replay.end();
  std::vector<PartitionKey> keys;
  std::int64_t records_max = kRecordsMin;
  for (const auto& [key, entry] : table.entries) {
    if (entry.segments.empty() && context_.image().topics.find(key.topic_id) == nullptr &&
        !has_deletion(context_.image(), key.topic_id))
      continue;
    keys.push_back(key);
    records_max += kRecordsPerSegmentMax * (std::ssize(entry.segments) + 2);
  }
  table.next_count_at = start + kRecordsMin;
  if (start - *log_start <= records_max) co_return;
  table.rewrite = {start, Instant()};  // A reset of the table removes it.
  for (const PartitionKey& key : keys) {
    const bool is_written = co_await rewrite(table, key);
    if (!is_written) table.rewrite.reset();
    if (!table.rewrite) co_return;
  }
  if (table.rewrite) table.rewrite->ended_at = context_.now();
}

// A batch is appended only directly after the records from which it was made.  Otherwise it could bring back a segment
// that another broker has deleted meanwhile.
Task<bool> RemoteMetadata::rewrite(Table& table, PartitionKey key) {
  constexpr std::size_t kBatchSegmentsMax = 200;
  constexpr int kConflictsMax = 20;
  constexpr std::chrono::milliseconds kConflictPause{50};  // The other broker's batch is committed meanwhile.
  const PartitionId place = table.replay.partition().index;
  Offset end = kNoOffset;
  int conflicts = 0;
  for (std::optional<Offset> from = kNoOffset; from;) {
    if (conflicts > 0) co_await context_.pauses.sleep(kConflictPause);
    const bool is_read = co_await catch_up(place, context_.now(), end);
    const auto turn = co_await table.reads.turn();
    if (!is_read || loaded_table(place) == nullptr || context_.is_stopping) co_return false;
    const auto entry = table.entries.find(key);
    if (entry == table.entries.end()) break;
    std::vector<storage::RemoteSegment> records;
    const auto take = [&](const storage::RemoteSegment& record) {
      records.emplace_back(record).event_timestamp_ms = context_.wall_ms();
    };
    const auto rest = entry->second.segments.for_each_record(take, *from, kBatchSegmentsMax);
    if (records.empty()) break;
    auto batch = batch_of({entry->second.topic, key.topic_id, key.partition}, records);
    if (!batch) co_return false;
    const auto appended = co_await as_broker_.append_at(table.replay.partition(), *batch, table.replay.end());
    conflicts = appended ? 0 : conflicts + 1;
    if (!appended && (appended.error().code != wire::ErrorCode::OFFSET_OUT_OF_RANGE || conflicts > kConflictsMax))
      co_return false;
    if (!appended) continue;
    from = rest;
    end = *appended;
  }
  co_return true;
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
  const Table* const table = loaded_table(metadata_partition);
  if (table == nullptr) return found;
  for (const auto& [key, entry] : table->entries)
    if (!entry.segments.empty() && context_.image().topics.find(key.topic_id) == nullptr &&
        !has_deletion(context_.image(), key.topic_id))
      found.push_back({entry.topic, key.topic_id, key.partition});
  return found;
}

}  // namespace muir::server
