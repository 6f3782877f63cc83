#pragma once

#include <algorithm>
#include <cstdint>
#include <optional>

#include "server/metadata/image/metadata_image.h"
#include "server/request/request_context.h"

namespace muir::server {

// The leader of a partition.  The pointers are valid as long as `image` is.
struct CurrentLeader {
  MetadataImagePtr image;
  const PartitionRegistration* partition = nullptr;
  const NodeEndpoint* endpoint = nullptr;  // On the client's listener; null unless the leader is alive and has one.
};

// Looks into the newest metadata of this broker.  The image of the request is older if the request has waited, and a
// change of the leader ends such a wait before any request has the new image.  Returns nothing if there is no such
// partition, or it belongs to another tenant.
std::optional<CurrentLeader> find_current_leader(RequestContext& ctx, const Uuid& topic_id, PartitionId index);

// Adds the current leader and its address to the response for a client that used the wrong broker, so that it need not
// request metadata (KIP-951).  `Partition` has current_leader, `Response` has node_endpoints.
template <class Partition, class Response>
void tell_current_leader(RequestContext& ctx, const Uuid& topic_id, std::int32_t index, Partition& partition,
                         Response& response) {
  const auto current = find_current_leader(ctx, topic_id, PartitionId{index});
  if (!current) return;
  const NodeId leader = current->partition->leader;
  partition.current_leader.leader_id = leader.value;
  partition.current_leader.leader_epoch = current->partition->leader_epoch.value;
  const auto is_leader = [leader](const auto& node) { return node.node_id == leader.value; };
  if (current->endpoint == nullptr || std::ranges::any_of(response.node_endpoints, is_leader)) return;
  ctx.keep_alive(current->image);
  auto& node = response.node_endpoints.emplace_back();
  node.node_id = leader.value;
  node.host = current->endpoint->host;
  node.port = current->endpoint->port;
  const auto& rack = current->image->cluster.broker(leader)->rack;
  if (rack) node.rack = *rack;
}

}  // namespace muir::server
