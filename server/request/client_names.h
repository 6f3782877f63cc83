#pragma once

#include "server/request/request_context.h"
#include "server/tenancy/tenant/translation.h"
#include "wire/base/task.h"

namespace muir::server {

// Returns the translation for a request and its response.  It changes nothing if the client has no tenant.
inline Translation translation_for(RequestContext& ctx) {
  Session& session = ctx.session();
  return session.tenant == nullptr ? Translation() : Translation(*session.tenancy, ctx.api_key, ctx.api_version);
}

// Calls names.to_client(), on the thread pool if the request is large.
Task<void> to_client_names(RequestContext& ctx, Translation& names, const wire::MessageTable& table, void* response);

}  // namespace muir::server
