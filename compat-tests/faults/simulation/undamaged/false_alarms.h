#pragma once

#include <set>
#include <string>

#include "compat-tests/faults/simulation/undamaged/erased_replicas.h"

namespace muir::simulation {

// Checks that the nodes report only what has happened.  Each warning and error must be on a list, with its cause.
class FalseAlarms {
 public:
  explicit FalseAlarms(const Cluster& cluster) : replicas(cluster), cluster_(cluster) {}

  // Takes a line that a node has printed.
  void check_line(std::string_view line);
  void check_replica(const ReplicaState& state);
  // Looks for the files with which a broker marks damage.
  void check_files();
  // Reports all false alarms as one violation.  It is called last, so that they do not hide the loss of records.
  void finish() const;

  ErasedReplicas replicas;
  bool is_serving = false;               // Not set while the cluster starts and stops.
  bool may_policies_differ = false;      // Brokers may have applied different values of log.cleanup.policy.
  std::set<std::string> trimmed_topics;  // Retention or DeleteRecords may have removed records of these.

 private:
  bool is_justified(std::string_view event, std::string_view line) const;
  void add(std::string_view event, std::string_view details);

  const Cluster& cluster_;
  std::set<std::string> events_;
};

}  // namespace muir::simulation
