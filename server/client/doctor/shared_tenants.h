#pragma once

#include <vector>

#include "server/client/connection/cluster_layout.h"
#include "server/client/doctor/rules.h"

namespace muir::server::doctor {

// Returns a subject for each tenant that shares its token issuer or CA with another one.  It compares their settings
// itself, so it also works with the brokers of an earlier release.  `broker` has the settings of one broker.
operations::OperationResult<std::vector<Subject>> find_shared_trust(operations::ClusterConnection& cluster,
                                                                    const operations::ClusterLayout& layout,
                                                                    const Settings& broker);

}  // namespace muir::server::doctor
