#include "server/proxy/old_client_log.h"

#include <functional>
#include <string>

#include <fmt/format.h>

#include "server/request/services.h"
#include "server/request/tenant_field.h"
#include "server/runtime/log.h"
#include "server/tenancy/tenant/tenant.h"
#include "wire/schema/registry.h"

namespace muir::server {

void OldClientLog::report(RequestContext& ctx, GateFindings& findings) {
  const Instant now = ctx.services().clock.now();
  if (now >= expires_) {
    logged_.clear();
    expires_ = now + kInterval;
  }
  const Session& session = ctx.session();
  const std::string_view client_id = ctx.client_id.substr(0, kClientIdBytesMax), api = wire::name(ctx.api_key);
  const std::string& place = session.tenant != nullptr ? session.tenant->name() : session.listener_name;
  const std::size_t client = std::hash<std::string>()(
      fmt::format("{} {} {} {} {}", api, place, session.client_host, session.principal.name, client_id));
  findings.add_old_client(
      fmt::format("client.id={} host={} api={} version={}", client_id, session.client_host, api, ctx.api_version), now);
  if (logged_.contains(client) || !limiter_.admits(now)) return;
  logged_.insert(client);
  log_warn("Client uses an API version that Kafka 4.0 has removed", field("api", api),
           field("version", ctx.api_version), field("client_id", client_id), field("client", session.client()),
           field("principal", session.principal.to_string()), field("listener", session.listener_name),
           tenant_field(session), field("not_logged_before", limiter_.left_out()));
}

}  // namespace muir::server
