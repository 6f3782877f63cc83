#pragma once

#include <optional>

#include "server/client/admin/cluster_view.h"

namespace muir::server::operations {

// The facts about a cluster from its quorum, its metadata and its brokers.
struct HealthFacts {
  // Reads these topics, or all.
  static OperationResult<HealthFacts> read(ClusterConnection& cluster,
                                           const std::optional<std::vector<std::string>>& topics = std::nullopt);

  Judgement judge_broker(std::int32_t id) const;
  // Returns the brokers that have replicas and are down.
  std::set<std::int32_t> missing_brokers() const;

  ClusterView view;
  std::optional<bool> has_active_controller;   // Nothing if the client does not see the quorum.
  std::set<std::int32_t> missing_controllers;  // Voters that do not fetch from the active controller.
  boost::json::array troubles;                 // See broker_troubles.h.
  bool knows_troubles = true;
  bool is_of_tenant = false;           // The client sees neither the real controllers nor the disks.
  std::vector<OperationError> errors;  // Why something is missing or not known.
};

// {"status", "is_healthy", "state", "is_partial", "broker_count", "topic_count", "partition_count", "offline_count",
//  "below_minimum_count", "under_replicated_count", "moving_count",
//  "missing_brokers": [ID], "has_active_controller", "missing_controllers": [ID],
//  "partitions": [PARTITION], "offline_partitions": [PARTITION], "under_replicated_partitions": [PARTITION],
//  "tenant_problems": [{"tenant", "problem"}], "troubles": [see broker_troubles.h], "warnings"}
// PARTITION is {"topic", "partition", "leader", "replicas": [ID], "isr": [ID], "status"}.  "partitions" has those that
// are not simply in sync, the most urgent first.  The state is "degraded" if something has a fault.  Otherwise it is
// "healthy", or "unknown" if the result is partial: topics may be hidden, or a broker has not responded.
JsonResult check_cluster_health(ClusterConnection& cluster);

// Returns the result of describe_cluster(), in which each broker also has "status".
JsonResult describe_cluster_with_states(ClusterConnection& cluster);

}  // namespace muir::server::operations
