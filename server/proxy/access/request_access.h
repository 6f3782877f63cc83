#pragma once

#include <memory>

#include "server/proxy/access/access_services.h"
#include "server/request/request_context.h"

namespace muir::server {

class ApiCheck;

// Authorizes one request in a proxy.  The upstream cluster sees only the proxy's principal, so this class makes every
// check that a broker would make, and returns the same errors (docs/features/proxy.md).  All messages have
// stored names. Owner: the request, on its connection's shard.
class RequestAccess {
 public:
  // Both arguments outlive this object.
  RequestAccess(RequestContext& ctx, AccessServices& services);
  ~RequestAccess();

  // Returns whether the client has a tenant, the proxy has an authorizer, or the request can read a tenant's records.
  static bool is_needed(RequestContext& ctx);

  // Returns whether the API is of use to a client whose requests are checked.  Every request of another API is refused.
  static bool is_offered(wire::ApiKey api, bool has_tenant);

  // Removes from the request what the client may not do.  Returns false if the request must not be forwarded.  It may
  // wait for the upstream cluster.  `request` outlives this object.
  Task<bool> restrict(wire::AnyMessage& request);

  // Returns the whole response to a request that is not forwarded.  It contains no address of a broker.
  wire::AnyMessage refusal();

  // Removes from the response what the client may not see, and adds the errors for what restrict() has removed.
  Task<void> complete(wire::AnyMessage& response);

  // Returns whether restrict() has refused any part.  After a Produce with acks=0 the connection must then close.
  bool has_refused() const;

 private:
  RequestContext& ctx_;
  AccessServices& services_;
  std::unique_ptr<ApiCheck> check_;
};

}  // namespace muir::server
