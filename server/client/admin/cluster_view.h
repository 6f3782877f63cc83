#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "server/client/connection/cluster_layout.h"
#include "server/client/status/judging.h"

namespace muir::server::operations {

// The metadata of topics, with what is needed to judge their partitions.  Metadata alone does not tell which of them
// reject writes or are being moved, and without an active controller it stays as it was.
class ClusterView {
 public:
  // Reads these topics, or all, and connects to each broker.  Only if a replica is not in sync, it also reads settings
  // and reassignments, and only if a broker is silent, the quorum.  `lacks_controller` says that the caller has found
  // no active controller.
  static OperationResult<ClusterView> read(ClusterConnection& cluster,
                                           const std::optional<std::vector<std::string>>& topics,
                                           bool lacks_controller = false);

  Judgement judge(const PartitionKey& key) const;

  // Returns a count of partitions in some state, which is a lower bound if a broker or the controller is silent.
  Figure count_figure(std::int64_t count) const;

  ClusterLayout layout;
  std::set<std::int32_t> silent_brokers;  // The metadata lists them, and they do not respond.
  std::vector<OperationError> errors;     // Why they are silent.

 private:
  void read_minimums(ClusterConnection& cluster, const std::vector<std::string>& topics);
  void read_moves(ClusterConnection& cluster, const std::vector<std::string>& topics);
  bool may_be_moving(const PartitionLayout& partition) const;

  bool lacks_controller_ = false;
  std::map<std::string, std::int64_t, std::less<>> isr_minimums_;
  std::optional<std::map<PartitionKey, std::vector<std::int32_t>>> adding_;  // Nothing if it is not known.
};

// Fails if a partition of this topic of the coordinators has no leader, so that a list of `subjects` lacks some.
OperationResult<> check_coordinators(const ClusterLayout& layout, const std::string& topic, std::string_view subjects);

}  // namespace muir::server::operations
