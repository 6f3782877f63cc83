#include "server/replica/partitions/other_replicas.h"

#include <string>

#include "server/replica/partitions/offset_request.h"
#include "server/runtime/log.h"

namespace muir::server {

std::vector<NodeId> OtherReplicas::of(const Partition& partition) const {
  std::vector<NodeId> others = partition.state().registration().replicas;
  std::erase_if(others,
                [this](NodeId id) { return id == settings_.self || !cluster_.address_of(id, settings_.listener); });
  return others;
}

Task<OwnedBytes> OtherReplicas::fetch(const Partition& partition, NodeId replica, Offset offset) {
  const auto address = cluster_.address_of(replica, settings_.listener);
  if (!address) co_return OwnedBytes{};
  wire::FetchRequest request;
  request.replica_state.replica_id = kDebuggingConsumer;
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
    if (data.error_code == wire::ErrorCode::NONE) co_return OwnedBytes(records.begin(), records.end());
    error = wire::name(data.error_code);
  }
  log_warn("Failed to fetch records for a repair", field("partition", partition.id().to_string()),
           field("replica", replica.value), field("offset", offset.value), field("error", error));
  co_return OwnedBytes{};
}

Task<std::optional<Offset>> OtherReplicas::offset_at(const Partition& partition, NodeId replica,
                                                     std::int64_t timestamp) {
  const auto address = cluster_.address_of(replica, settings_.listener);
  if (!address || !is_running(replica)) co_return std::nullopt;
  const auto request = offset_request(partition.id(), kDebuggingConsumer, kNoEpoch, timestamp);
  const auto received = co_await clients_.of(*address).call<wire::ListOffsetsResponse>(request, kFetchTimeout);
  co_return received ? listed_offset(received->message) : std::nullopt;
}

}  // namespace muir::server
