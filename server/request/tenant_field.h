#pragma once

#include "server/request/session.h"
#include "server/runtime/log.h"
#include "server/tenancy/tenant/tenant.h"

namespace muir::server {

// Returns the field `tenant=NAME` for a log line about a connection.  If the connection has no tenant, or none yet, the
// field has no key, and the log leaves it out.
inline LogField tenant_field(const Session& session) {
  return session.tenant == nullptr ? LogField{} : field("tenant", session.tenant->name());
}

}  // namespace muir::server
