#pragma once

#include "server/kraft/controller/configs/alter_config_resource.h"
#include "server/kraft/controller/state/decide_context.h"
#include "wire/schema/alter_partition_reassignments_request.h"

namespace muir::server {

// These guard the topics of system_topics.h, and accept any change of another topic.  Pure.
ApiError problem_with_system_deletion(const MetadataImage& image, const TopicImage& topic);
ApiError problem_with_system_growth(const MetadataImage& image, const TopicImage& topic);
ApiError problem_with_system_configs(const MetadataImage& image, const ConfigChange& change);

// Returns the reassignments that give each guarded topic as many replicas as the topics that depend on it, up to three.
// The result has views of `image`.  Pure.
wire::AlterPartitionReassignmentsRequest plan_system_replicas(const MetadataImage& image);

}  // namespace muir::server
