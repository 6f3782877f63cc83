#include "server/client/doctor/shared_tenants.h"

#include <fmt/format.h>

#include "server/client/admin/tenants.h"
#include "server/config/tenant_trust.h"

namespace muir::server::doctor {

operations::OperationResult<std::vector<Subject>> find_shared_trust(operations::ClusterConnection& cluster,
                                                                    const operations::ClusterLayout& layout,
                                                                    const Settings& broker) {
  struct Described {
    std::string name;
    std::string principals;
    TenantTrust trust;
  };
  const auto states = operations::find_tenants(cluster, layout, "");
  if (!states) return states.error();
  std::vector<Described> all;
  for (const auto& [name, state] : *states) {
    if (state == "deleted") continue;
    cluster.report_progress("Reading the tenant " + name);
    auto settings = operations::find_tenants(cluster, layout, name);
    if (!settings && settings.error().code == wire::ErrorCode::RESOURCE_NOT_FOUND) continue;
    if (!settings) return settings.error();
    if (settings->contains("sasl.oauthbearer.expected.issuer") || settings->contains("ssl.truststore.certificates"))
      all.push_back({name, (*settings)["principals"], TenantTrust(*settings)});
  }
  const bool with_certificates =
      has_certificate_logins(broker.text("muir.tenants.listeners"), broker.text("listener.security.protocol.map"));
  std::vector<Subject> subjects;
  for (const Described& own : all) {
    for (const Described& other : all) {
      const std::string_view what = &own == &other ? "" : own.trust.shared_with(other.trust, with_certificates);
      if (what.empty() || lists_tenant(own.principals, other.name) || lists_tenant(other.principals, own.name))
        continue;
      subjects.push_back({.kind = Subject::Kind::tenant,
                          .name = own.name,
                          .shared_trust = fmt::format("the same {} as {}", what, other.name)});
      break;
    }
  }
  return subjects;
}

}  // namespace muir::server::doctor
