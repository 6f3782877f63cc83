#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "server/client/records/broker_links.h"
#include "wire/base/uuid.h"

namespace muir::server {

// Finds the leaders of one topic's partitions, and records which partitions fail and why.  Blocking; one thread.
class TopicClient {
 public:
  using Deadline = std::chrono::steady_clock::time_point;
  // Gets a text such as "partitions 1, 4 of topic orders: NOT_ENOUGH_REPLICAS", once for each new reason.
  using ProblemListener = std::function<void(const std::string&)>;
  using PartitionsByLeader = std::map<std::string, std::vector<std::int32_t>>;

  // Connects to the first of `bootstrap_servers` (host:port,...) that responds.  With `creates_topic`, a broker with
  // auto.create.topics.enable creates the topic if it does not exist.  Partitions need not have a leader.
  // After `deadline`, this client and the reader or sender that uses it fail instead of retrying.  A deadline
  // also ends as soon as no broker can be reached, so that the caller does not delay a shutdown.
  static ClientResult<TopicClient> connect(const std::string& bootstrap_servers, const Dialer& dialer,
                                           std::string topic, bool creates_topic, Deadline deadline = Deadline::max());

  // Does the same on connections that the clients of several topics share.
  static ClientResult<TopicClient> open(std::shared_ptr<BrokerLinks> links, std::string topic, bool creates_topic,
                                        ProblemListener on_problem, Deadline deadline = Deadline::max());

  bool may_retry() const { return std::chrono::steady_clock::now() < deadline_; }
  const std::string& topic() const { return topic_; }
  const Uuid& topic_id() const { return topic_id_; }
  BrokerLinks& links() const { return *links_; }
  std::int32_t partition_count() const { return static_cast<std::int32_t>(leaders_.size()); }
  ClientResult<> check_partition(std::int32_t partition) const;  // Fails if the topic does not have it.

  // These return the address and the id of a partition's leader.  The address is empty if there is none.
  const std::string& leader_of(std::int32_t partition) const { return leader(partition).address; }
  std::int32_t leader_id_of(std::int32_t partition) const { return leader(partition).id; }

  // Returns the `partitions` that may get a request now.  Records a problem for each one without a leader.
  PartitionsByLeader ready(const std::vector<std::int32_t>& partitions);

  // These record the outcome of a request that began at `began`.
  void note_problem(std::int32_t partition, const ClientError& error, Instant began);
  void note_problem(std::int32_t partition, wire::ErrorCode error, Instant began);
  void note_success(std::int32_t partition) { problems_.erase(partition); }
  void forget_problems() { problems_.clear(); }
  bool has_problem(std::int32_t partition) const { return problems_.contains(partition); }

  void report(const std::string& problem) const {
    if (on_problem_) on_problem_(problem);
  }

  // If partitions have problems, reports the new ones, and requests the leaders again when that is due.
  void recover();

  // Fails with the reason if a partition has had problems for `limit`, or has one after the deadline.
  ClientResult<> check_problems(std::chrono::milliseconds limit) const;

  // Requests the current leaders.  Fails if the topic does not exist or has lost partitions.
  ClientResult<> refresh();

 private:
  struct Leader {
    std::int32_t id = -1;
    std::string address;
  };
  struct Problem {
    Instant since;
    Instant next_attempt;
    ClientError error;
    std::string reported;  // The last reason that the listener got.
  };

  TopicClient() = default;

  const Leader& leader(std::int32_t partition) const { return leaders_[static_cast<std::size_t>(partition)]; }
  ClientResult<> set_leaders(const wire::MetadataResponse& metadata);
  std::string describe_problem(const std::string& reason) const;
  void report_problems();

  std::shared_ptr<BrokerLinks> links_;
  std::string topic_;
  bool creates_topic_ = false;
  ProblemListener on_problem_;
  Deadline deadline_;
  Instant next_refresh_;
  Uuid topic_id_;
  std::vector<Leader> leaders_;  // By partition.
  std::map<std::int32_t, Problem> problems_;
};

}  // namespace muir::server
