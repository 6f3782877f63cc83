#pragma once

#include <set>
#include <vector>

#include <boost/json/array.hpp>

#include "server/client/connection/cluster_connection.h"
#include "server/client/connection/cluster_layout.h"

namespace muir::server::operations {

// Returns the troubles of the brokers, except of the `silent` ones.  Those of Apache Kafka report none.
// [{"kind", "broker_id", "subject", "seconds", "message", "effect", "remedy", "blocks_stop"}]
// Adds an error for each broker that does not tell.  Sets `is_of_tenant` if the client is the user of a tenant.
boost::json::array read_troubles(ClusterConnection& cluster, const ClusterLayout& layout,
                                 const std::set<std::int32_t>& silent, std::vector<OperationError>& errors,
                                 bool* is_of_tenant = nullptr);

// Returns the subject, the age and the message of one of them.
std::string trouble_text(const boost::json::value& trouble);

}  // namespace muir::server::operations
