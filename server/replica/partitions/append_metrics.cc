#include "server/replica/partitions/append_metrics.h"

#include <algorithm>

#include "server/errors/replica_errc.h"
#include "server/runtime/metrics/shard_metrics.h"
#include "storage/log/files/errc.h"

namespace muir::server {
namespace {

using storage::Errc;

void count_invalid(const AppendResult& result) {
  const auto without_key = std::ranges::count_if(result.rejection.record_errors, &storage::RecordError::lacks_key);
  count_event(Event::records_without_key, static_cast<std::uint64_t>(without_key));
  if (result.error == Errc::invalid_record && without_key == 0) count_event(Event::batches_with_invalid_offsets);
  if (result.error == Errc::corrupt_batch) count_event(Event::batches_with_invalid_crc);
  if (result.error == Errc::unsupported_message_format) count_event(Event::batches_with_invalid_magic);
}

}  // namespace

void count_append(const Uuid& topic_id, const QueuedAppend& queued) {
  ShardMetrics* const metrics = shard_metrics();
  if (metrics == nullptr) return;
  const AppendResult& result = queued.result;
  const std::size_t bytes = queued.append.records.size();
  metrics->count(topic_id, TopicEvent::produces);
  if (!result.error) {
    metrics->count(topic_id, TopicEvent::bytes_in, bytes);
    metrics->count(topic_id, TopicEvent::messages_in,
                   static_cast<std::uint64_t>(result.end_offset() - result.info.first_offset));
    return;
  }
  if (result.error == Errc::record_too_large) metrics->count(topic_id, TopicEvent::bytes_rejected, bytes);
  if (!is_expected_append_error(result.error)) metrics->count(topic_id, TopicEvent::failed_produces);
  count_invalid(result);
}

bool is_expected_append_error(const Error& error) {
  return error == ReplicaErrc::not_leader_or_follower || error == ReplicaErrc::unknown_topic_or_partition ||
         error == ReplicaErrc::kafka_storage_error || error == Errc::record_too_large ||
         error == Errc::batch_list_too_large || error == Errc::corrupt_batch;
}

}  // namespace muir::server
