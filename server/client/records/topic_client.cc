#include "server/client/records/topic_client.h"

#include <chrono>
#include <thread>

#include <fmt/format.h>

#include "wire/schema/metadata_request.h"
#include "wire/schema/metadata_response.h"

namespace muir::server {
namespace {

using std::chrono::steady_clock;
using wire::ErrorCode;

constexpr std::chrono::milliseconds kMetadataBackoff{100};
constexpr std::chrono::seconds kCreationMax{10};  // Limits the wait for a topic that the request created.
constexpr std::chrono::seconds kElectionMax{60};  // Limits the wait for the partitions' leaders.

}  // namespace

ClientResult<TopicClient> TopicClient::connect(const std::string& bootstrap_servers, const Dialer& dialer,
                                               std::string topic, bool creates_topic, Deadline deadline) {
  TopicClient client(bootstrap_servers, dialer, std::move(topic), creates_topic);
  client.deadline_ = deadline;
  const auto found = client.refresh();
  if (!found) return found.error();
  return client;
}

ClientResult<BrokerClient*> TopicClient::broker(const std::string& address) {
  const auto open = connections_.find(address);
  if (open != connections_.end()) return &open->second;
  auto connected = BrokerClient::connect(address, dialer_);
  if (!connected) return connected.error();
  return &connections_.emplace(address, std::move(*connected)).first->second;
}

ClientResult<> TopicClient::refresh() {
  connections_.clear();
  auto client = BrokerClient::connect_to_any(bootstrap_servers_, dialer_);
  if (!client && deadline_ != Deadline::max()) deadline_ = Deadline::min();
  if (!client) return client.error();
  const auto began = steady_clock::now();
  for (;;) {
    const auto found = look_up(*client);
    if (!found) return found.error();
    if (*found == Found::yes) return {};
    const auto waited = steady_clock::now() - began;
    if (*found == Found::no && (!creates_topic_ || waited > kCreationMax))
      return client_error(fmt::format("topic {} does not exist at {}", topic_, client->address()),
                          ErrorCode::UNKNOWN_TOPIC_OR_PARTITION);
    if (waited > kElectionMax || !may_retry())
      return client_error(fmt::format("a partition of topic {} has no leader", topic_),
                          ErrorCode::LEADER_NOT_AVAILABLE);
    std::this_thread::sleep_for(kMetadataBackoff);
  }
}

ClientResult<TopicClient::Found> TopicClient::look_up(BrokerClient& client) {
  wire::MetadataRequest request;
  request.topics.emplace().emplace_back().name = topic_;
  request.allow_auto_topic_creation = creates_topic_;
  const auto response = client.call<wire::MetadataResponse>(request);
  if (!response) return response.error();
  if (response->topics.size() != 1)
    return client_error("Metadata: the response does not describe exactly the requested topic");
  const auto& topic = response->topics.front();
  if (topic.error_code == ErrorCode::UNKNOWN_TOPIC_OR_PARTITION) return Found::no;
  if (topic.error_code == ErrorCode::LEADER_NOT_AVAILABLE) return Found::without_leader;
  if (topic.error_code != ErrorCode::NONE)
    return client_error(fmt::format("topic {}: {}", topic_, name(topic.error_code)), topic.error_code);

  std::map<std::int32_t, std::string> addresses;
  for (const auto& broker : response->brokers) addresses[broker.node_id] = format_address(broker.host, broker.port);
  std::vector<std::string> leaders(topic.partitions.size());
  for (const auto& partition : topic.partitions) {
    const auto leader = addresses.find(partition.leader_id);
    const auto index = static_cast<std::size_t>(partition.partition_index);
    if (leader == addresses.end() || index >= leaders.size()) return Found::without_leader;
    leaders[index] = leader->second;
  }
  if (leaders.size() < leaders_.size())
    return client_error(fmt::format("topic {} was created again with fewer partitions", topic_));
  topic_id_ = topic.topic_id;
  leaders_ = std::move(leaders);
  return Found::yes;
}

}  // namespace muir::server
