#pragma once

#include <string>
#include <vector>

#include "server/request/request_context.h"
#include "server/tenancy/tenant/owned_topics.h"
#include "server/tenancy/tenant/tenant.h"

namespace muir::server {

// Returns the beginning of all stored names that the client can reach.  It is empty for the operator.
inline std::string visible_prefix(RequestContext& ctx) {
  return ctx.session().tenant == nullptr ? std::string() : ctx.session().tenant->prefix();
}

// Returns the topics with that prefix, in the order of their names.  Takes no time for those of other tenants.
inline std::vector<const TopicImage*> visible_topics(RequestContext& ctx) {
  return topics_with_prefix(ctx.image(), visible_prefix(ctx));
}

}  // namespace muir::server
