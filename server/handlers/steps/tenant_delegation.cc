#include "server/handlers/steps/tenant_delegation.h"

#include <memory>
#include <utility>

#include "server/metadata/image/metadata_image.h"
#include "server/request/client_proof.h"
#include "server/request/services.h"
#include "server/request/tenancy.h"
#include "server/tenancy/tenant/tenant_cache.h"
#include "server/tenancy/tenant/tenant_session.h"

namespace muir::server {

ApiError delegate_connection(RequestContext& ctx, const TenantDelegation& to) {
  using wire::ErrorCode;
  Session& session = ctx.session();
  const TenantCache& tenants = *ctx.services().tenants;
  if (session.listener_name != ctx.services().config.inter_broker_listener_name ||
      !ctx.may_cluster(auth::Operation::CLUSTER_ACTION))
    return {ErrorCode::CLUSTER_AUTHORIZATION_FAILED, "Request needs the inter-broker listener and CLUSTER_ACTION."};
  auto tenancy = std::make_shared<TenantSession>();
  if (tenants.current() != nullptr && tenants.has_listener(to.listener))
    tenancy->tenant = tenants.current()->find(to.tenant);
  if (!tenancy->tenant || tenancy->tenant->cluster_id() != to.cluster_id)
    return {ErrorCode::RESOURCE_NOT_FOUND, "The broker does not serve this cluster."};
  auto password = PasswordProof::current(tenancy->tenant->access()->scram, std::string(to.user));
  if (!password || (!to.password_id.empty() && to.password_id != password->id))
    return {ErrorCode::CLUSTER_AUTHORIZATION_FAILED, "The password of the user has changed."};
  if (!tenancy->count_connection(*tenancy->tenant, false))
    return {ErrorCode::POLICY_VIOLATION, std::string(kTooManyConnections)};

  tenancy->delegated_from = std::make_unique<const TenantSession::Origin>(TenantSession::Origin{
      std::exchange(session.listener_name, to.listener), std::exchange(session.client_host, to.host)});
  session.tenancy = std::move(tenancy);  // The next request sets `session.tenant`, so this response is not translated.
  session.become({"User", std::string(to.user)});
  session.sasl = nullptr;
  session.proof = nullptr;
  ClientProof::of(session).password = std::move(password);
  ctx.keep_alive(std::exchange(session.throttle, nullptr));
  return {};
}

}  // namespace muir::server
