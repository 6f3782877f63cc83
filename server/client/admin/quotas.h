#pragma once

#include <map>
#include <optional>
#include <string>

#include "server/client/connection/cluster_connection.h"

namespace muir::server::operations {

// Identifies the clients that a quota applies to: a name for "user", "client-id", both of them, or "ip".  nullopt is
// the default, which applies to each name without a quota of its own.
using QuotaEntity = std::map<std::string, std::optional<std::string>>;

// Lists the quotas of the entities that have all parts of `filter`.
// {"quotas": [{"entity": ENTITY, "values": {KEY: NUMBER}}]}
// ENTITY is [{"type", "name"}], with a null name for the default.  Keys are Kafka's, such as "producer_byte_rate".
JsonResult list_quotas(ClusterConnection& cluster, const QuotaEntity& filter);

// The new value of each key; nullopt deletes the key.
using QuotaChanges = std::map<std::string, std::optional<double>>;

// {"entity": ENTITY, "set": {KEY: NUMBER}, "deleted": [KEY]}
JsonResult alter_quotas(ClusterConnection& cluster, const QuotaEntity& entity, const QuotaChanges& changes);

}  // namespace muir::server::operations
