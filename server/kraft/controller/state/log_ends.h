#pragma once

#include <compare>
#include <map>

#include "wire/base/ids.h"
#include "wire/base/uuid.h"

namespace muir::server {

// The replica of one partition on one broker.
struct ReplicaOnBroker {
  NodeId broker;
  Uuid topic_id;
  PartitionId partition;

  auto operator<=>(const ReplicaOnBroker&) const = default;
};

// The log end offsets of the replicas that an unclean election compares.  kNoOffset: the broker has not told it.
using LogEnds = std::map<ReplicaOnBroker, Offset>;

}  // namespace muir::server
