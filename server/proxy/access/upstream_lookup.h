#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <span>
#include <string_view>

#include "server/config/files/config_error.h"
#include "server/proxy/access/access_services.h"
#include "server/proxy/access/cluster_memory.h"

namespace muir::wire {
struct TxnOffsetCommitRequest;
}

// Requests for the facts that a broker has in its own metadata, and a proxy has not.  The arguments outlive the tasks.
// Returned names are views that live as long as the client's request.
namespace muir::server {

// Adds the topics with these ids to `names`, as far as they exist.  Returns false if the cluster does not respond.
Task<bool> look_up_topic_names(AccessServices& services, std::span<const Uuid> ids, TopicNames& names);

// Returns a MetadataResponse of version 4 without creating a topic, or nothing if the cluster does not respond.
// Without `names` it has all topics.
Task<std::optional<wire::AnyMessage>> look_up_metadata(AccessServices& services,
                                                       std::optional<std::span<const std::string_view>> names);

// Returns those of the topics that exist, or nothing if the cluster does not respond.
Task<std::optional<PartitionCounts>> look_up_topics(AccessServices& services, std::span<const std::string_view> names);

// Returns all topics whose names have this prefix, or nothing if the cluster does not respond.
Task<std::optional<PartitionCounts>> look_up_all_topics(AccessServices& services, std::string_view prefix);

// Adds the own settings of each of these topics, as far as the proxy can read them.
Task<void> look_up_topic_settings(AccessServices& services, std::map<std::string_view, ConfigMap>& topics);

// The settings of the upstream brokers for new topics.
struct CreationDefaults {
  bool auto_create_topics_enable = true;
  std::optional<ConfigMap> topic_settings;  // By topic key.  Nothing if the proxy cannot read them.
  std::int32_t num_partitions = 1;
  std::int16_t replication_factor = 3;
};

// Returns the settings of one broker, or Kafka's defaults if the proxy cannot read them.  The replication factor is
// then 3, or the number of brokers if that is smaller.
Task<CreationDefaults> look_up_creation_defaults(AccessServices& services);

// Sends a CreateTopicsRequest, in which -1 stands for the broker's default, in a version that `controller` has.
Task<Result<>> create_upstream_topics(AccessServices& services, NodeId controller, wire::AnyMessage& request,
                                      wire::AnyMessage& response);

// Returns whether the producer id of a request is the current one of its transactional id, or nothing if the
// coordinator is not available.
Task<std::optional<bool>> has_own_producer_id(AccessServices& services, const wire::TxnOffsetCommitRequest& commit);

}  // namespace muir::server
