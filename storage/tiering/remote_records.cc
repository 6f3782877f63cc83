#include "storage/tiering/remote_records.h"

#include <algorithm>
#include <array>
#include <limits>

#include "wire/codec/reader.h"
#include "wire/codec/writer.h"
#include "wire/record/murmur2.h"
#include "wire/schema/remote_log_segment_metadata_record.h"
#include "wire/schema/remote_log_segment_metadata_update_record.h"

namespace muir::storage {
namespace {

using AddedSegment = wire::RemoteLogSegmentMetadataRecord;
using UpdatedSegment = wire::RemoteLogSegmentMetadataUpdateRecord;

constexpr std::uint32_t kFrameVersion = 1;

// Sets the fields that both types have, and returns the frame.
template <class Message>
OwnedBytes frame_of(const RemoteRecord& record, Message message) {
  auto& partition = message.remote_log_segment_id.topic_id_partition;
  partition.name = record.partition.topic;
  partition.id = record.partition.topic_id;
  partition.partition = record.partition.partition.value;
  message.remote_log_segment_id.id = record.segment.id;
  message.broker_id = record.segment.broker.value;
  message.event_timestamp_ms = record.segment.event_timestamp_ms;
  if (record.segment.custom_metadata) message.custom_metadata = ByteView(*record.segment.custom_metadata);
  message.remote_log_segment_state = static_cast<std::int8_t>(record.segment.state);
  wire::Writer writer;
  writer.write_uvarint(kFrameVersion);
  writer.write_uvarint(Message::kApiKey);
  writer.write_uvarint(0);
  const auto encoded = wire::encode(writer, 0, message);
  CHECK(encoded.has_value());  // The name of a topic fits into a string.
  return writer.take();
}

template <class Message>
RemoteRecord common_fields_of(const Message& message) {
  const auto& partition = message.remote_log_segment_id.topic_id_partition;
  RemoteRecord record{{std::string(partition.name), partition.id, PartitionId{partition.partition}}, {}};
  record.segment.id = message.remote_log_segment_id.id;
  record.segment.broker = NodeId{message.broker_id};
  record.segment.event_timestamp_ms = message.event_timestamp_ms;
  if (const auto& custom = message.custom_metadata)
    record.segment.custom_metadata.emplace(custom->begin(), custom->end());
  record.segment.state = static_cast<RemoteState>(message.remote_log_segment_state);
  return record;
}

std::optional<RemoteRecord> decode_added(wire::Reader& reader) {
  AddedSegment message;
  if (!wire::decode(reader, 0, message) || message.remote_log_segment_state != 0) return std::nullopt;
  const bool has_range = 0 <= message.start_offset && message.start_offset <= message.end_offset &&
                         message.end_offset < std::numeric_limits<std::int64_t>::max();
  if (!has_range || message.segment_size_in_bytes < 0) return std::nullopt;
  RemoteRecord record = common_fields_of(message);
  RemoteSegment& segment = record.segment;
  segment.start_offset = Offset{message.start_offset};
  segment.last_offset = Offset{message.end_offset};
  segment.size_bytes = message.segment_size_in_bytes;
  segment.max_timestamp_ms = message.max_timestamp_ms;
  segment.is_txn_index_empty = message.txn_index_empty;
  std::ranges::sort(message.segment_leader_epochs, {}, &AddedSegment::SegmentLeaderEpochEntry::leader_epoch);
  LeaderEpochs epochs;  // Drops those without records.
  for (const auto& entry : message.segment_leader_epochs)
    epochs.assign(Epoch{entry.leader_epoch}, Offset{entry.offset});
  segment.epochs = epochs.entries();
  if (segment.epochs.empty()) return std::nullopt;
  return record;
}

std::optional<RemoteRecord> decode_updated(wire::Reader& reader) {
  UpdatedSegment message;
  if (!wire::decode(reader, 0, message)) return std::nullopt;
  RemoteRecord record = common_fields_of(message);
  const RemoteState state = record.segment.state;
  if (state <= RemoteState::copy_started || state > RemoteState::delete_finished) return std::nullopt;
  return record;
}

}  // namespace

OwnedBytes encode_remote_record(const RemoteRecord& record) {
  const RemoteSegment& segment = record.segment;
  if (segment.state != RemoteState::copy_started) return frame_of(record, UpdatedSegment());
  AddedSegment message;
  message.start_offset = segment.start_offset.value;
  message.end_offset = segment.last_offset.value;
  message.max_timestamp_ms = segment.max_timestamp_ms;
  message.segment_size_in_bytes = segment.size_bytes;
  message.txn_index_empty = segment.is_txn_index_empty;
  for (const auto& [epoch, start_offset] : segment.epochs)
    message.segment_leader_epochs.push_back({.leader_epoch = epoch.value, .offset = start_offset.value});
  return frame_of(record, std::move(message));
}

std::optional<RemoteRecord> decode_remote_record(ByteView value) {
  wire::Reader reader(value);
  const std::uint32_t frame_version = reader.read_uvarint();
  const std::uint32_t type = reader.read_uvarint();
  const std::uint32_t version = reader.read_uvarint();
  if (!reader.ok() || frame_version != kFrameVersion || version != 0) return std::nullopt;
  if (type == AddedSegment::kApiKey) return decode_added(reader);
  if (type == UpdatedSegment::kApiKey) return decode_updated(reader);
  return std::nullopt;
}

// The hash is Java's of two longs and an int.
PartitionId metadata_partition_of(const Uuid& topic_id, PartitionId partition, std::int32_t partition_count) {
  const auto word = [&](std::size_t index) { return load_big_endian<std::uint32_t>(&topic_id.bytes[4 * index]); };
  std::uint32_t hash = 1;
  for (const std::uint32_t part : {word(2) ^ word(3), word(0) ^ word(1), static_cast<std::uint32_t>(partition.value)})
    hash = 31 * hash + part;
  std::array<std::byte, 4> key{};
  store_big_endian(key.data(), hash);
  return PartitionId{wire::partition_of_key(key, partition_count)};
}

}  // namespace muir::storage
