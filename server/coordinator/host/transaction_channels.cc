#include "server/coordinator/host/transaction_channels.h"

#include "server/metadata/image/listener_view.h"
#include "server/metadata/state/internal_topics.h"
#include "server/runtime/yield_to_loop.h"

namespace muir::server {

using wire::ErrorCode;

TransactionChannels::TransactionChannels(Shard& shard, const MarkerWriter& local, const Settings& settings)
    : local_(local),
      self_(settings.self),
      listener_(settings.listener),
      markers_(settings.make_dialer(shard), settings.request_timeout),
      verifications_(settings.make_dialer(shard), settings.request_timeout) {}

std::optional<NodeAddress> TransactionChannels::address_of(const MetadataImage& image, NodeId broker) const {
  const NodeEndpoint* const endpoint = ListenerView(image, listener_).alive_endpoint(broker);
  if (endpoint == nullptr) return std::nullopt;
  return NodeAddress{endpoint->host, endpoint->port};
}

Task<PartitionErrors> TransactionChannels::write_markers(MetadataImagePtr image, TransactionMarker marker,
                                                         const PartitionSet& partitions) {
  PartitionErrors errors;
  std::map<TopicPartition, MarkerWrite> local;
  std::map<NodeId, MarkerCall> remote;
  TurnBudget budget;
  for (const TopicPartition& partition : partitions) {
    if (budget.is_spent(1)) co_await budget.next();
    const TopicImage* const topic = image->topics.find(StoredTopicView(partition.topic));
    const PartitionId index{partition.index};
    const PartitionRegistration* const registration = topic != nullptr ? topic->partition(index) : nullptr;
    if (registration == nullptr) {
      errors.emplace(partition, ErrorCode::UNKNOWN_TOPIC_OR_PARTITION);
    } else if (registration->leader == self_) {
      local.emplace(partition, MarkerWrite{marker, {topic->id, index}, topic->name == kOffsetsTopic});
    } else {
      MarkerCall& call = remote.try_emplace(registration->leader, MarkerCall{marker}).first->second;
      call.errors.emplace(partition, ErrorCode::LEADER_NOT_AVAILABLE);
    }
  }
  TaskGroup sending;
  for (auto& [leader, call] : remote) {
    if (auto address = address_of(*image, leader)) sending.spawn("send markers", markers_.send(*address, call));
  }
  std::vector<MarkerWrite*> writes;
  writes.reserve(local.size());
  for (auto& [partition, write] : local) writes.push_back(&write);
  co_await local_.write(std::move(writes));
  co_await sending.close();
  for (const auto& [partition, write] : local) errors.emplace(partition, write.error);
  for (auto& [leader, call] : remote) errors.merge(call.errors);
  co_return errors;
}

Task<PartitionErrors> TransactionChannels::verify(MetadataImagePtr image, NodeId coordinator, TransactionalProducer who,
                                                  const PartitionSet& partitions) {
  VerificationCall call{who, same_error_for(partitions, ErrorCode::COORDINATOR_NOT_AVAILABLE)};
  const auto address = address_of(*image, coordinator);
  if (address) co_await verifications_.send(*address, call);
  co_return std::move(call.errors);
}

void TransactionChannels::follow(const MetadataImage& image) {
  std::vector<NodeAddress> alive;
  for (const auto& [id, registration] : image.cluster.brokers()) {
    if (auto address = address_of(image, id)) alive.push_back(std::move(*address));
  }
  markers_.keep_only(alive);
  verifications_.keep_only(alive);
}

void TransactionChannels::stop() {
  markers_.stop();
  verifications_.stop();
}

Task<void> TransactionChannels::close() {
  co_await markers_.close();
  co_await verifications_.close();
}

}  // namespace muir::server
