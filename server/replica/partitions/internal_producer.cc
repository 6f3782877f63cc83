#include "server/replica/partitions/internal_producer.h"

#include <utility>

#include "server/errors/to_wire.h"
#include "server/metadata/listener_view.h"
#include "wire/record/batch.h"
#include "wire/schema/produce_request.h"
#include "wire/schema/produce_response.h"

namespace muir::server {

wire::ErrorCode InternalProducer::Failure::code() const {
  const Error* const local = std::get_if<Error>(&reason);
  return local != nullptr ? to_wire(*local) : std::get<wire::ErrorCode>(reason);
}

InternalProducer::InternalProducer(HostedReplicas& replicas, NodeDialer dialer, const Settings& settings)
    : replicas_(replicas), settings_(settings), clients_(std::move(dialer)) {}

Task<InternalProducer::Produced> InternalProducer::produce(Destination destination, MutableByteView batch) {
  const PartitionRegistration* const registration = destination.topic.partition(destination.partition);
  const NodeId leader = registration == nullptr ? kNoNode : registration->leader;
  if (leader == destination.self) {
    const auto append_batch = [this, batch](Partition& partition) { return append(partition, batch); };
    const PartitionKey key{destination.topic.id, destination.partition};
    const auto end = co_await replicas_.on_partition(key, append_batch);
    if (!end) co_return Failure{Failure::Cause::rejected, end.error(), end.error().message()};
    co_return *end;
  }
  const ListenerView view(destination.image, destination.listener);
  const NodeEndpoint* const endpoint =
      settings_.tries_fenced_leader ? view.endpoint(leader) : view.alive_endpoint(leader);
  if (endpoint == nullptr)
    co_return Failure{Failure::Cause::no_leader, wire::ErrorCode::LEADER_NOT_AVAILABLE, "the topic has no leader"};
  NodeClient& client = clients_.of(NodeAddress{endpoint->host, endpoint->port});
  co_return co_await send(client, destination, batch);
}

// Runs on the shard of the partition.
Task<Result<Offset>> InternalProducer::append(Partition& partition, MutableByteView batch) const {
  const auto appended = co_await partition.appender().append(batch, true, settings_.origin);
  if (appended.error) co_return appended.error;
  const Instant deadline = Shard::current()->clock().now() + settings_.commit_timeout;
  const auto committed =
      co_await partition.appender().await_committed(appended.end_offset(), appended.leader_epoch, deadline);
  if (!committed) co_return committed.error();
  co_return appended.end_offset();
}

Task<InternalProducer::Produced> InternalProducer::send(NodeClient& leader, Destination destination,
                                                        ByteView batch) const {
  const std::string topic_name(destination.topic.name.name);  // The request may outlive the metadata image.
  wire::ProduceRequest request;
  request.acks = -1;
  request.timeout_ms = static_cast<std::int32_t>(settings_.commit_timeout.count());
  auto& data = request.topic_data.emplace_back();
  data.name = topic_name;
  data.topic_id = destination.topic.id;
  data.partition_data.push_back({.index = destination.partition.value, .records = wire::Records::of(batch)});
  const auto received =
      co_await leader.call<wire::ProduceResponse>(request, settings_.response_timeout, settings_.version_max);
  if (!received)
    co_return Failure{Failure::Cause::unreachable, wire::ErrorCode::NETWORK_EXCEPTION, received.error().message};
  const auto& topics = received->message.responses;
  if (topics.empty() || topics.front().partition_responses.empty())
    co_return Failure{Failure::Cause::empty_response, wire::ErrorCode::UNKNOWN_SERVER_ERROR, "the response is empty"};
  const auto& partition = topics.front().partition_responses.front();
  if (partition.error_code != wire::ErrorCode::NONE)
    co_return Failure{Failure::Cause::rejected, partition.error_code, std::string(name(partition.error_code))};
  co_return Offset{partition.base_offset} + wire::BatchView::parse(batch)->record_count();
}

}  // namespace muir::server
