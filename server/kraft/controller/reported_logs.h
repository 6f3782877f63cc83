#pragma once

#include <map>
#include <vector>

#include "server/kraft/controller/log_ends.h"
#include "server/metadata/log_report.h"
#include "server/metadata/metadata_image.h"
#include "wire/base/clock.h"

namespace muir::server {

// What brokers have reported about the logs of partitions without a leader.  A report counts only for the process and
// the leader epoch that it was made in.  Soft state of the active controller.  Pure.  Owner: the ControllerService.
class ReportedLogs {
 public:
  struct Entry {
    LogReport log;
    std::int64_t broker_epoch = -1;
    Instant since{};  // When it was first reported.
  };

  // Ignores reports that do not count in `image`, so there is at most one for each replica.
  void add(const MetadataImage& image, NodeId broker, std::int64_t broker_epoch, std::vector<LogReport> reports,
           Instant now);
  void remove_outdated(const MetadataImage& image);

  const Entry* find(const MetadataImage& image, const ReplicaOnBroker& replica) const;

 private:
  std::map<ReplicaOnBroker, Entry> entries_;
};

// Returns whether a broker is registered, and is of a release that sends reports.
bool reports_logs(const ClusterImage& cluster, NodeId broker);

// Compares two logs by the epoch of their last record, and then by their end (KIP-966).
bool is_later(const LogReport& log, const LogReport& other);

}  // namespace muir::server
