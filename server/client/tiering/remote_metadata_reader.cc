#include "server/client/tiering/remote_metadata_reader.h"

#include <algorithm>

#include <fmt/format.h>

namespace muir::server::operations {

OperationResult<std::int32_t> RemoteMetadataReader::find_partitions() {
  const auto found = reader_.emplace(cluster_, topic_, cluster_.timeout()).look_up();
  if (!found && found.error().code != wire::ErrorCode::UNKNOWN_TOPIC_OR_PARTITION) return found.error();
  return reader_->partition_count();
}

OperationResult<> RemoteMetadataReader::read(std::int32_t partition, const RetryTimer& timer, const Visit& visit) {
  constexpr std::chrono::milliseconds kProgressInterval{500};
  const auto failed = [this](wire::ErrorCode code) { return refused(code, "topic " + topic_); };
  if (timer.is_expired()) return failed(wire::ErrorCode::REQUEST_TIMED_OUT);
  const std::int64_t start = reader_->list_offsets({partition}, kEarliestTimestamp)[partition];
  const std::int64_t end = reader_->list_offsets({partition}, kLatestTimestamp)[partition];
  if (start < 0 || end < 0) return failed(wire::ErrorCode::OFFSET_NOT_AVAILABLE);
  bool wants_more = true;
  const auto decode = [&](std::int32_t, const wire::RecordView& record) {
    const auto decoded = storage::decode_remote_record(record.value.value_or(ByteView()));
    wants_more = !decoded || visit(*decoded);
    return wants_more ? RangeReader::Next::record : RangeReader::Next::stop;
  };
  std::int64_t& position = positions_[partition];
  for (position = std::max(position, start); !reader_->problems().contains(partition);) {
    if (position >= end) return {};
    if (timer.is_expired()) return failed(wire::ErrorCode::REQUEST_TIMED_OUT);
    cluster_.report_progress(fmt::format("Reading {}-{}: offset {} of {}", topic_, partition, position, end));
    OffsetSpans spans{{partition, {position, end}}};
    reader_->read(spans, std::chrono::steady_clock::now() + kProgressInterval, decode);
    position = spans[partition].begin;
    if (!wants_more) return unreachable(topic_ + " has too many records to be read here.");
  }
  const ClientError& problem = reader_->problems().at(partition);
  return problem.code == wire::ErrorCode::NONE ? operation_error(problem) : failed(problem.code);
}

}  // namespace muir::server::operations
