#include "server/replica/repair/other_replicas.h"

#include <string>

#include "server/replica/following/offset_request.h"
#include "server/replica/partitions/special_timestamp.h"
#include "server/runtime/log.h"
#include "wire/schema/describe_configs_request.h"
#include "wire/schema/describe_configs_response.h"

namespace muir::server {

std::vector<NodeId> OtherReplicas::of(const Partition& partition) const {
  std::vector<NodeId> others = partition.state().registration().replicas;
  std::erase_if(others, [this, image = cluster_.image()](NodeId id) {
    return id == settings_.self || image->cluster.broker(id) == nullptr;
  });
  return others;
}

Task<OtherReplicas::Fetched> OtherReplicas::fetch(const Partition& partition, NodeId replica, Offset offset) {
  const auto address = cluster_.address_of(replica, settings_.listener);
  Fetched fetched;
  if (!address) co_return fetched;
  wire::FetchRequest request;
  request.replica_state.replica_id = kDebuggingConsumer;
  request.unknown_tagged_fields.add(kRepairFetchTag, {});
  request.max_bytes = settings_.partition_bytes_max;
  auto& topic = request.topics.emplace_back();
  topic.topic = partition.id().topic.name;
  topic.topic_id = partition.id().key.topic_id;
  auto& wanted = topic.partitions.emplace_back();
  wanted.partition = partition.id().key.partition.value;
  wanted.fetch_offset = offset.value;
  wanted.partition_max_bytes = settings_.partition_bytes_max;

  const auto received = co_await clients_.of(*address).call<wire::FetchResponse>(request, kFetchTimeout);
  std::string error = received ? std::string(wire::name(received->message.error_code)) : received.error().message;
  if (received && received->message.responses.size() == 1 && received->message.responses[0].partitions.size() == 1) {
    const auto& data = received->message.responses[0].partitions[0];
    const ByteView records = data.records.bytes;
    fetched = {data.error_code, OwnedBytes(records.begin(), records.end()), Offset{data.log_start_offset},
               Offset{data.high_watermark}};
    if (data.error_code == wire::ErrorCode::NONE) co_return fetched;
    error = wire::name(data.error_code);
  }
  // A follower without damage only compares its records with the leader's.
  const auto log = partition.shared_log();
  if (log->gaps().all().empty() && log->reader().corruption().file.empty()) co_return fetched;
  log_warn("Failed to fetch records for a repair", field("partition", partition.id().to_string()),
           field("replica", replica.value), field("offset", offset.value), field("error", error));
  co_return fetched;
}

Task<bool> OtherReplicas::has_intact_records(const Partition& partition, NodeId replica, Offset offset) {
  const auto start = co_await offset_at(partition, replica, kEarliestTimestamp);
  offset = std::max(offset, start.value_or(offset));
  for (const Offset end = partition.log().log_end_offset(); offset < end;) {
    const Fetched fetched = co_await fetch(partition, replica, offset);
    // At a leader of Apache Kafka, a broker that may only replicate cannot check.  It must not wait for ever.
    if (fetched.error == wire::ErrorCode::TOPIC_AUTHORIZATION_FAILED) co_return true;
    if (fetched.error != wire::ErrorCode::NONE || offset < fetched.start || partition.is_stopped()) co_return false;
    const Offset requested = offset;
    ByteView rest = fetched.batches;
    for (auto batch = wire::BatchView::parse(rest); batch; batch = wire::BatchView::parse(rest)) {
      if (!batch->crc_is_valid()) co_return false;
      offset = batch->end_offset();
      rest = rest.subspan(batch->size_bytes());
    }
    if (offset <= requested) break;  // That log ends here, or continues in an old format.
  }
  co_return true;
}

Task<bool> OtherReplicas::agree_on_compaction(const Partition& partition) {
  const MetadataImagePtr image = cluster_.image();
  const std::string& topic = partition.id().topic.name;
  if (partition.state().is_leader() || image->configs.of({ConfigResourceType::TOPIC, topic}).contains("cleanup.policy"))
    co_return true;
  const auto address = cluster_.address_of(partition.state().leader(), settings_.listener);
  if (!address) co_return false;
  const auto as_follower =
      offset_request(partition.id(), settings_.self.value, partition.state().leader_epoch(), kLatestTimestamp);
  wire::DescribeConfigsRequest request;
  auto& resource = request.resources.emplace_back();
  resource.resource_type = static_cast<std::int8_t>(ConfigResourceType::TOPIC);
  resource.resource_name = topic;
  resource.configuration_keys.emplace().emplace_back("cleanup.policy");
  const auto received = co_await clients_.of(*address).call<wire::DescribeConfigsResponse>(request, kFetchTimeout);
  if (!received || received->message.results.size() != 1) co_return false;
  const auto& result = received->message.results.front();
  if (result.configs.size() != 1) co_return result.error_code == wire::ErrorCode::TOPIC_AUTHORIZATION_FAILED;
  if (result.configs.front().value.value_or("").find("compact") == std::string_view::npos) co_return false;
  // The metadata may be old, and that broker may have restarted as a follower with the same mistake.
  const auto listed = co_await clients_.of(*address).call<wire::ListOffsetsResponse>(as_follower, kFetchTimeout);
  if (!listed || listed->message.topics.size() != 1 || listed->message.topics[0].partitions.size() != 1)
    co_return false;
  const wire::ErrorCode error = listed->message.topics[0].partitions[0].error_code;
  co_return error == wire::ErrorCode::NONE || error == wire::ErrorCode::TOPIC_AUTHORIZATION_FAILED;
}

Task<std::optional<Offset>> OtherReplicas::offset_at(const Partition& partition, NodeId replica,
                                                     std::int64_t timestamp) {
  const auto address = cluster_.address_of(replica, settings_.listener);
  if (!address || !is_running(replica)) co_return std::nullopt;
  auto request = offset_request(partition.id(), kDebuggingConsumer, kNoEpoch, timestamp);
  request.unknown_tagged_fields.add(kRepairFetchTag, {});
  const auto received = co_await clients_.of(*address).call<wire::ListOffsetsResponse>(request, kFetchTimeout);
  co_return received ? listed_offset(received->message) : std::nullopt;
}

}  // namespace muir::server
