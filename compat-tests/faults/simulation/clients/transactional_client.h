#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "compat-tests/faults/simulation/clients/batches.h"
#include "compat-tests/faults/simulation/clients/partition_requests.h"

namespace muir::simulation {

// The requests of one instance of a transactional producer.  Each is repeated some times, and its result is unknown if
// it fails.  A copy is a second instance with the same epoch.  Owner: the thread of its client.
class TransactionalClient {
 public:
  // `client` outlives this object.  Version 2 of the protocol is that of KIP-890.
  TransactionalClient(ClusterClient& client, std::string transactional_id, bool is_version_2)
      : client_(client), id_(std::move(transactional_id)), is_version_2_(is_version_2) {}

  // Gets a new epoch, which aborts an open transaction.  With `names_epoch` it fails if this instance is fenced.
  bool initialize(Duration transaction_timeout, bool names_epoch = false);
  // Returns the base offset.
  std::optional<std::int64_t> produce(const PartitionName& partition, const std::vector<Record>& records);
  bool commit_offset(const std::string& group, const PartitionName& partition, std::int64_t offset);
  bool end(bool commits);
  // Sends a marker of the previous epoch, as a delayed request of a coordinator does.  It must have no effect.
  void send_late_marker(const PartitionName& partition, bool commits);

  const std::string& id() const { return id_; }
  bool is_version_2() const { return is_version_2_; }
  ProducerIdentity producer() const { return producer_; }

  bool may_lose_state = false;  // The failover of a link gives it another producer id.

 private:
  bool add_partition(const PartitionName& partition);
  bool add_group(const std::string& group);
  void adopt(ProducerIdentity granted);
  std::int16_t version_between(int low, int high);
  bool repeat(std::string_view request, const std::function<wire::ErrorCode()>& attempt);
  bool repeat_at_coordinator(std::string_view request, const std::function<wire::ErrorCode(Connection&)>& attempt);

  ClusterClient& client_;
  std::string id_;
  bool is_version_2_;
  ProducerIdentity producer_;
  std::map<std::string, std::int32_t> sequences_;  // By partition.
  std::set<std::string> added_partitions_;
};

}  // namespace muir::simulation
