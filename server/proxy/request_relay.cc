#include "server/proxy/request_relay.h"

#include <set>
#include <tuple>

#include "wire/schema/find_coordinator_request.h"
#include "wire/schema/find_coordinator_response.h"
#include "wire/schema/metadata_request.h"
#include "wire/schema/metadata_response.h"
#include "wire/schema/produce_request.h"
#include "wire/schema/produce_response.h"

namespace muir::server {
namespace {

void add_records(const wire::ProduceRequest::TopicProduceData& topic,
                 const wire::ProduceRequest::PartitionProduceData& partition, wire::ProduceRequest& request) {
  auto& topics = request.topic_data;
  if (topics.empty() || topics.back().name != topic.name || topics.back().topic_id != topic.topic_id)
    topics.push_back({.name = topic.name, .topic_id = topic.topic_id});
  topics.back().partition_data.push_back(partition);
}

// Adds the records of `sent` to `rest` that the broker has not appended, and may accept later.
void keep_rejected(const wire::ProduceRequest& sent, const wire::ProduceResponse& response,
                   wire::ProduceRequest& rest) {
  using wire::ErrorCode;
  std::set<std::tuple<std::string_view, Uuid, std::int32_t>> rejected;
  for (const auto& topic : response.responses) {
    for (const auto& partition : topic.partition_responses) {
      const ErrorCode error = partition.error_code;
      if (error == ErrorCode::NOT_LEADER_OR_FOLLOWER || error == ErrorCode::LEADER_NOT_AVAILABLE ||
          error == ErrorCode::NOT_ENOUGH_REPLICAS)
        rejected.emplace(topic.name, topic.topic_id, partition.index);
    }
  }
  for (const auto& topic : sent.topic_data) {
    for (const auto& partition : topic.partition_data)
      if (rejected.contains({topic.name, topic.topic_id, partition.index})) add_records(topic, partition, rest);
  }
}

}  // namespace

void RequestRelay::cancel() {
  is_cancelled_ = true;
  for (const auto& [node, broker] : brokers_) broker.dial->cancel();
}

std::shared_ptr<UpstreamConnection> RequestRelay::any_broker() const {
  return !is_cancelled_ && brokers_.contains(kNoNode) ? brokers_.at(kNoNode).connection : nullptr;
}

Task<UpstreamDial::Connected> RequestRelay::connect(NodeId node) {
  if (is_cancelled_) co_return node_error(NodeErrc::closed_by_us, "the client has left");
  RelayBroker& broker = brokers_[node];
  if (broker.connection) co_return broker.connection;
  if (!broker.dial) broker.dial = std::make_unique<UpstreamDial>(services_, session_, false);
  auto connected = co_await broker.dial->connect(route_, node);
  if (connected) broker.connection = *connected;
  co_return connected;
}

Task<NodeResult<UpstreamResponse>> RequestRelay::send(NodeId node, MessagePair messages, std::int16_t version) {
  const auto connection = co_await connect(node);
  if (!connection) co_return connection.error();
  auto received = co_await (*connection)->call(messages, version);
  if (received) received->frame.lease = {};  // Otherwise the next response could wait for this memory.
  co_return std::move(received);
}

Task<UpstreamDial::Connected> RequestRelay::connect_to_coordinator(std::string_view group) {
  wire::FindCoordinatorRequest request;
  request.key = group;
  wire::FindCoordinatorResponse response;
  const MessagePair messages(request, response);
  const auto received = co_await send(kNoNode, messages, 1);
  if (!received) co_return received.error();
  // Any broker responds with an error that the client knows.
  const NodeId node = response.error_code == wire::ErrorCode::NONE ? NodeId{response.node_id} : kNoNode;
  route_->cluster->learn(node, response.host, response.port);
  co_return co_await connect(node);
}

Task<NodeResult<>> RequestRelay::find_leaders(const wire::ProduceRequest& request) {
  constexpr std::int16_t kFirstWithTopicIds = 12;
  wire::MetadataRequest wanted;
  wanted.allow_auto_topic_creation = false;
  for (const auto& topic : request.topic_data) {
    if (!leaders_.contains(TopicKey(topic.name, topic.topic_id)))
      wanted.topics->push_back({.topic_id = topic.topic_id, .name = topic.name});
  }
  if (wanted.topics->empty()) co_return NodeResult<>();
  wire::MetadataResponse response;
  const MessagePair messages(wanted, response);
  const auto received = co_await send(kNoNode, messages, kFirstWithTopicIds);
  if (!received) co_return received.error();
  for (const auto& broker : response.brokers) route_->cluster->learn(NodeId{broker.node_id}, broker.host, broker.port);
  const bool is_by_name = wanted.topics->front().topic_id.is_zero();
  for (const auto& topic : response.topics) {
    const TopicKey key = is_by_name ? TopicKey(topic.name.value_or(""), kZeroUuid) : TopicKey("", topic.topic_id);
    for (const auto& one : topic.partitions) leaders_[key][one.partition_index] = NodeId{one.leader_id};
  }
  co_return NodeResult<>();
}

// Leaves the records in `request` that need another attempt.  Drops those of unknown partitions, as a broker does.
Task<NodeResult<>> RequestRelay::produce_once(wire::ProduceRequest& request, std::int16_t version) {
  std::map<NodeId, wire::ProduceRequest> by_leader;
  for (const auto& topic : request.topic_data) {
    const auto known = leaders_.find(TopicKey(topic.name, topic.topic_id));
    if (known == leaders_.end()) continue;
    for (const auto& partition : topic.partition_data) {
      const auto leader = known->second.find(partition.index);
      if (leader != known->second.end()) add_records(topic, partition, by_leader[leader->second]);
    }
  }
  request.topic_data.clear();
  for (auto& entry : by_leader) {
    wire::ProduceRequest& part = entry.second;
    part.acks = 1;  // With acks=0 a broker reports an error only by closing the connection.
    part.timeout_ms = request.timeout_ms;
    part.transactional_id = request.transactional_id;
    wire::ProduceResponse response;
    const MessagePair messages(part, response);
    const auto received = co_await send(entry.first, messages, version);
    if (!received) co_return received.error();
    keep_rejected(part, response, request);
  }
  co_return NodeResult<>();
}

Task<NodeResult<>> RequestRelay::produce(wire::ProduceRequest& request, std::int16_t version) {
  for (int attempt = 0; attempt < kAttemptsMax; ++attempt) {
    auto sent = co_await find_leaders(request);
    if (sent) sent = co_await produce_once(request, version);
    if (!sent || request.topic_data.empty()) co_return sent;
    leaders_.clear();
    co_await sleep_until(services_.clock.now() + kRetryPause);
  }
  co_return node_error(NodeErrc::timed_out, "no leader has accepted the records with acks=0");
}

}  // namespace muir::server
