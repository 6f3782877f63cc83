#pragma once

#include <chrono>
#include <cstdint>
#include <string>
#include <vector>

#include "server/client/connection/broker_client.h"
#include "server/client/connection/cluster_connection.h"
#include "wire/base/uuid.h"

namespace muir::server {

// Finds the leaders of one topic's partitions, and keeps a connection to each.  Blocking; one thread.
class TopicClient {
 public:
  using Deadline = std::chrono::steady_clock::time_point;

  // Connects to the first of `bootstrap_servers` (host:port,...) that responds.  With `creates_topic`, a broker with
  // auto.create.topics.enable creates the topic if it does not exist.  Blocks until each partition has a leader.
  // After `deadline`, this client and the reader or sender that uses it fail instead of retrying.  A deadline
  // also ends as soon as no bootstrap server can be reached, so that the caller does not delay a shutdown.
  static ClientResult<TopicClient> connect(const std::string& bootstrap_servers, const Dialer& dialer,
                                           std::string topic, bool creates_topic, Deadline deadline = Deadline::max());

  bool may_retry() const { return std::chrono::steady_clock::now() < deadline_; }
  const std::string& topic() const { return topic_; }
  const Uuid& topic_id() const { return topic_id_; }
  std::int32_t partition_count() const { return static_cast<std::int32_t>(leaders_.size()); }

  // Returns the address of the broker that leads a partition.
  const std::string& leader_of(std::int32_t partition) const { return leaders_[static_cast<std::size_t>(partition)]; }

  // Returns a connection to a broker of the cluster, valid until the next call or refresh().
  ClientResult<BrokerClient*> broker(const std::string& address) { return cluster_.broker(address); }

  // Closes all connections and requests the current leaders.  To be called after a failed request, or after an error
  // such as NOT_LEADER_OR_FOLLOWER.  Fails if the topic has lost partitions.
  ClientResult<> refresh();

 private:
  enum class Found { yes, without_leader, no };

  TopicClient(std::string bootstrap_servers, const Dialer& dialer, std::string topic, bool creates_topic)
      : cluster_(std::move(bootstrap_servers), dialer, {.timeout = BrokerClient::kTimeout}),
        topic_(std::move(topic)),
        creates_topic_(creates_topic) {}

  ClientResult<Found> look_up(BrokerClient& client);

  operations::ClusterConnection cluster_;
  std::string topic_;
  bool creates_topic_;
  Deadline deadline_;
  Uuid topic_id_;
  std::vector<std::string> leaders_;  // By partition.
};

}  // namespace muir::server
