#pragma once

#include <vector>

#include "server/proxy/access/access_services.h"
#include "server/proxy/proxied_client.h"

namespace muir::server {

// Sends the requests that the authorization of one client request needs, and keeps their responses.
// Owner: that request.
class AccessCalls final : public AccessServices {
 public:
  // The client has a connection.  Both arguments outlive this object.
  AccessCalls(RequestContext& ctx, ProxiedClient& client) : ctx_(ctx), client_(client), route_(client.route()) {}

  Task<Result<>> call(NodeId node, std::int16_t version, const wire::AnyMessage& request,
                      wire::AnyMessage& response) override;
  ClusterMemory& cluster_memory() override { return *route_->memory; }
  WithheldPartitions& withheld_partitions() override { return client_.withheld_partitions(); }

 private:
  RequestContext& ctx_;
  ProxiedClient& client_;
  const RoutePtr route_;
  std::vector<BufferRef> responses_;
};

}  // namespace muir::server
