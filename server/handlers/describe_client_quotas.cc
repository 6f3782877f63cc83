#include "server/request/descriptions/describe_access.h"
#include "server/request/serve.h"

namespace muir::server::describe_client_quotas_handler {

// DescribeClientQuotas (API key 48): returns the stored quotas of users, client ids and IP addresses (KIP-546).
// Versions 0-1.
Api api() { return make_api<handle>(Listeners::broker); }

}  // namespace muir::server::describe_client_quotas_handler
