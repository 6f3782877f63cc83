#pragma once

#include <cstdint>
#include <vector>

#include "server/replica/partitions/partition_read.h"

namespace muir::server {

class Tenant;

// Everything that decides whether a client may read a partition which has not moved.
struct FetchAccess {
  std::uint64_t connection_id = 0;  // Stands for the principal and its host.
  const Tenant* tenant = nullptr;   // Only compared.  A change of a tenant makes a new object.
  bool is_tenant_active = false;
  std::uint64_t acl_version = 0;
  std::int64_t registered_epoch = -1;  // The follower's broker epoch in the metadata.
  bool is_fenced = false;              // Whether the metadata shows the follower as fenced.

  bool operator==(const FetchAccess&) const = default;
};

// The parts of a request that apply to all its partitions.  A partition stays idle only while these stay the same.
struct FetchView {
  FetchView() = default;
  FetchView(const FetchReader& reader, const FetchAccess& client)
      : isolation(reader.isolation),
        leader_only(reader.leader_only),
        follower(reader.follower),
        follower_epoch(reader.follower_epoch),
        near(reader.near ? *reader.near : std::vector<NodeId>()),
        access(client) {}

  FetchIsolation isolation = FetchIsolation::high_watermark;
  bool leader_only = true;
  NodeId follower = kNoNode;
  std::int64_t follower_epoch = -1;
  std::vector<NodeId> near;
  FetchAccess access;

  bool operator==(const FetchView&) const = default;
};

}  // namespace muir::server
