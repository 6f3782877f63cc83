#pragma once

#include <map>
#include <set>
#include <vector>

#include "server/kraft/controller/state/log_ends.h"
#include "server/metadata/image/log_report.h"
#include "server/metadata/image/metadata_image.h"
#include "wire/base/clock.h"

namespace muir::server {

// Stores the reports of brokers about the logs of partitions without a leader.  A report is valid only for the broker
// epoch and the leader epoch in which it was made.  The active controller keeps them only in memory.  Pure.  Owner: the
// ControllerService.
class ReportedLogs {
 public:
  struct Entry {
    LogReport log;
    std::int64_t broker_epoch = -1;
    Instant since{};  // When it was first reported.
    Instant seen{};   // When it was last reported.
  };

  // Ignores reports that do not count in `image`, so there is at most one for each replica.
  void add(const MetadataImage& image, NodeId broker, std::int64_t broker_epoch, std::vector<LogReport> reports,
           Instant now);
  void remove_outdated(const MetadataImage& image);

  const Entry* find(const MetadataImage& image, const ReplicaOnBroker& replica) const;

  // Followers cannot object to an unclean election that an operator has requested.
  void note_unclean_election(const PartitionKey& key) { unclean_.insert(key); }
  bool had_unclean_election(const PartitionKey& key) const { return unclean_.contains(key); }

 private:
  std::set<PartitionKey> unclean_;  // Until all replicas are in sync.
  std::map<ReplicaOnBroker, Entry> entries_;
};

// Returns whether a broker is registered, and is of a release that sends reports.
bool reports_logs(const ClusterImage& cluster, NodeId broker);

// Compares two logs by the epoch of their last record, and then by their end (KIP-966).
bool is_later(const LogReport& log, const LogReport& other);

}  // namespace muir::server
