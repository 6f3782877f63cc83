#include "server/client/records/topic_client.h"

#include <chrono>

#include <fmt/format.h>

#include "server/client/connection/cluster_layout.h"

namespace muir::server {
namespace {

using wire::ErrorCode;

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

ClientResult<> TopicClient::refresh() {
  cluster_.disconnect_all();
  const auto client = cluster_.broker(operations::kAnyBroker);
  if (!client && deadline_ != Deadline::max()) deadline_ = Deadline::min();
  if (!client) return client.error();
  const RetryTimer creation(kCreationMax);
  const RetryTimer election(kElectionMax);
  for (;;) {
    const auto found = look_up(**client);
    if (!found) return found.error();
    if (*found == Found::yes) {
      cluster_.disconnect(operations::kAnyBroker);
      return {};
    }
    if (*found == Found::no && (!creates_topic_ || creation.is_expired()))
      return client_error(fmt::format("topic {} does not exist at {}", topic_, (*client)->address()),
                          ErrorCode::UNKNOWN_TOPIC_OR_PARTITION);
    if (!may_retry() || !election.back_off())
      return client_error(fmt::format("a partition of topic {} has no leader", topic_),
                          ErrorCode::LEADER_NOT_AVAILABLE);
  }
}

ClientResult<TopicClient::Found> TopicClient::look_up(BrokerClient& client) {
  const auto layout = operations::read_layout_from(client, {topic_}, creates_topic_);
  if (!layout) return layout.error();
  if (layout->topics.size() != 1)
    return client_error("Metadata: the response does not describe exactly the requested topic");
  const auto& topic = layout->topics.begin()->second;
  if (topic.error_code == ErrorCode::UNKNOWN_TOPIC_OR_PARTITION) return Found::no;
  if (topic.error_code == ErrorCode::LEADER_NOT_AVAILABLE) return Found::without_leader;
  if (topic.error_code != ErrorCode::NONE)
    return client_error(fmt::format("topic {}: {}", topic_, name(topic.error_code)), topic.error_code);

  auto leaders = layout->leaders_of(topic);
  if (!leaders) return Found::without_leader;
  if (leaders->size() < leaders_.size())
    return client_error(fmt::format("topic {} was created again with fewer partitions", topic_));
  topic_id_ = topic.id;
  leaders_ = std::move(*leaders);
  return Found::yes;
}

}  // namespace muir::server
