#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>

#include "server/client/connection/cluster_connection.h"

namespace muir::server::operations {

// What has a configuration.
struct ConfigResource {
  // The numbers are those of the protocol.
  enum class Type : std::int8_t { topic = 2, broker = 4, client_metrics = 16, group = 32 };

  Type type = Type::topic;
  std::string name;  // For a broker its id; empty for the defaults of all brokers.
};

enum class ConfigScope : std::uint8_t {
  own,  // The keys that were set for this resource while the cluster was running.
  all,  // Also those that it inherits, and the defaults.
};

// Returns the address of the broker that has the configuration.
OperationResult<std::string> address_for_configs(ClusterConnection& cluster, const ConfigResource& resource);

// {"resource_type", "resource_name", "configs": [{"name", "value", "source", "is_sensitive", "is_read_only"}]}
// The type is "topic", "broker", "client-metrics" or "group".  The source has Kafka's name, such as
// "DYNAMIC_TOPIC_CONFIG" or "DEFAULT_CONFIG".  A sensitive value is null.
JsonResult describe_configs(ClusterConnection& cluster, const ConfigResource& resource, ConfigScope scope);

// The new value of each key; nullopt deletes the key, so that it has its default again.
using ConfigChanges = std::map<std::string, std::optional<std::string>>;

// Makes all changes or none, and keeps the other keys.  Brokers apply them shortly afterwards.  A dry run only
// validates them.
// {"resource_type", "resource_name", "set": [KEY], "deleted": [KEY]}
JsonResult alter_configs(ClusterConnection& cluster, const ConfigResource& resource, const ConfigChanges& changes,
                         std::string_view accepted = "", bool is_dry_run = false);

}  // namespace muir::server::operations
