#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <string>

#include "compat-tests/faults/simulation/workloads/partition_history.h"

namespace muir::simulation {

// The transactions of one topic.  Each is visible completely or not at all, as its producer was told.
// Owner: one workload.
class TransactionHistory {
 public:
  struct Transaction {
    std::int64_t number = 0;  // Also the offset that it commits for its group.
    std::string name;         // The key of its records.
    std::string group;        // Empty if it has no offset.  Only one transactional id uses a group.
    std::size_t records = 0;
    bool may_commit = false;    // All its writes were acknowledged, and its producer has requested the commit.
    bool is_committed = false;  // The commit was acknowledged, or a client has seen its effect.
  };

  explicit TransactionHistory(TopicHistory topic) : topic_(std::move(topic)) {}

  TopicHistory& topic() { return topic_; }
  // Returns the partition for which groups have offsets.
  const PartitionName& consumed_partition() const { return topic_.front().name(); }

  // The reference stays valid.
  Transaction& begin(const std::string& transactional_id);
  void add_committed_read(const PartitionHistory& partition, const Record& record);
  void add_fetched_offset(const std::string& group, std::int64_t offset);

  // Checks the healed cluster, in which no transaction is open.  Returns a summary.
  std::string verify(ClusterClient& client);

 private:
  void verify_records(ClusterClient& client);
  void verify_offsets(ClusterClient& client);

  TopicHistory topic_;
  std::deque<Transaction> transactions_;  // By number.
  std::map<std::string, Transaction*> by_name_;
};

}  // namespace muir::simulation
