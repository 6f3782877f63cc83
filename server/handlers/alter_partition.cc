#include "server/handlers/steps/cluster_requests.h"
#include "server/request/serve.h"

namespace muir::server::alter_partition_handler {

// AlterPartition (API key 56): changes the in-sync replicas of partitions, as their leader proposes (KIP-497).
// Versions 2-3; broker epochs since 3 (KIP-903).
Task<wire::AlterPartitionResponse> handle(RequestContext& ctx, const wire::AlterPartitionRequest& request) {
  return decide_for_node(ctx, request);
}

Api api() { return make_api<handle>(Listeners::controller); }

}  // namespace muir::server::alter_partition_handler
