#pragma once

#include <cstdint>
#include <optional>
#include <set>

#include "server/client/connection/cluster_connection.h"
#include "server/config/broker_config.h"
#include "server/process/migration/findings.h"
#include "server/process/migration/storage_check.h"

namespace muir::server::migration {

// The ids of the voters that follow the leader of the metadata quorum without delay, the leader included.
using CurrentVoters = std::set<std::int32_t>;

// Checks the features of the running cluster, and returns its current voters.  Returns nothing if the cluster cannot be
// asked, or is not the one of `stored`.
std::optional<CurrentVoters> ask_cluster(operations::ClusterConnection& connection, const BrokerConfig& config,
                                         const std::optional<StoredCluster>& stored, Findings& findings);

// Returns whether every partition and the metadata quorum stay writable while this running node is stopped.  Returns
// nothing if that depends on `voters`, and they are not known.  `cluster` has an image.
std::optional<bool> check_stop(const BrokerConfig& config, const StoredCluster& cluster,
                               const std::optional<CurrentVoters>& voters, Findings& findings);

}  // namespace muir::server::migration
