#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string_view>
#include <vector>

#include "server/coordinator/streams_group/reply.h"
#include "server/coordinator/streams_group/topology.h"
#include "server/metadata/image/metadata_image.h"

namespace muir::server::streams {

using PartitionCounts = std::map<std::string_view, std::int32_t>;  // By topic.

struct ConfiguredSubtopology {
  std::int32_t task_count = 0;
  bool is_stateful = false;
  PartitionCounts inputs;  // Its source and repartition topics.
};
using ConfiguredSubtopologies = std::map<std::string_view, ConfiguredSubtopology>;  // By id.

// A topology, matched with the topics of the cluster.
struct ConfiguredTopology {
  std::shared_ptr<const Topology> topology;  // Owns the names below.
  MaybeRefusal refusal;                      // The topology is invalid.
  std::optional<Status> problem;             // The topics do not fit it yet.

  ConfiguredSubtopologies subtopologies;
  PartitionCounts internal_partitions;  // What its repartition and changelog topics must have.
  std::vector<const InternalTopic*> missing_topics;

  bool is_ready() const { return !refusal && !problem; }
};

// Derives the partition counts of the internal topics and the number of tasks from the source topics (KIP-1071).
ConfiguredTopology configure(std::shared_ptr<const Topology> topology, const MetadataImage& image);

}  // namespace muir::server::streams
