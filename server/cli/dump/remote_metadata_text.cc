#include "server/cli/dump/remote_metadata_text.h"

#include <fmt/format.h>

#include "storage/tiering/remote_records.h"
#include "wire/codec/utf8.h"

namespace muir::server {
namespace {

constexpr const char* kRemoteStateNames[] = {"COPY_SEGMENT_STARTED", "COPY_SEGMENT_FINISHED", "DELETE_SEGMENT_STARTED",
                                             "DELETE_SEGMENT_FINISHED"};

}  // namespace

std::string remote_metadata_text(const wire::RecordView& record) {
  const auto decoded = storage::decode_remote_record(record.value.value_or(ByteView()));
  if (!decoded)
    return fmt::format("Error at offset {}, skipping. The value is not a record of a remote segment.",
                       record.offset.value);
  const auto& [partition, segment] = *decoded;
  const std::string topic = wire::replace_invalid_utf8(partition.topic);
  const std::string id =
      fmt::format("remoteLogSegmentId=RemoteLogSegmentId{{topicIdPartition={}:{}-{}, id={}}}",
                  partition.topic_id.to_string(), topic, partition.partition.value, segment.id.to_string());
  const std::string custom = segment.custom_metadata
                                 ? fmt::format("Optional[CustomMetadata{{{} bytes}}]", segment.custom_metadata->size())
                                 : "Optional.empty";
  const char* const state = kRemoteStateNames[static_cast<std::size_t>(segment.state)];
  if (segment.state != storage::RemoteState::copy_started) {
    return fmt::format(
        "RemoteLogSegmentMetadataUpdate{{{}, customMetadata={}, state={}, eventTimestampMs={}, brokerId={}}}", id,
        custom, state, segment.event_timestamp_ms, segment.broker.value);
  }
  std::string epochs;
  for (const storage::EpochEntry& entry : segment.epochs) {
    epochs += fmt::format("{}{}={}", epochs.empty() ? "" : ", ", entry.epoch.value, entry.start_offset.value);
  }
  return fmt::format(
      "RemoteLogSegmentMetadata{{{}, startOffset={}, endOffset={}, brokerId={}, maxTimestampMs={}, "
      "eventTimestampMs={}, segmentLeaderEpochs={{{}}}, segmentSizeInBytes={}, customMetadata={}, state={}, "
      "txnIdxEmpty={}}}",
      id, segment.start_offset.value, segment.last_offset.value, segment.broker.value, segment.max_timestamp_ms,
      segment.event_timestamp_ms, epochs, segment.size_bytes, custom, state, segment.is_txn_index_empty);
}

}  // namespace muir::server
