#include "server/handlers/steps/change_acls.h"
#include "server/request/serve.h"
#include "wire/schema/create_acls_request.h"
#include "wire/schema/create_acls_response.h"

namespace muir::server::create_acls_handler {

using Request = wire::CreateAclsRequest;
using Response = wire::CreateAclsResponse;

// CreateAcls (API key 30): adds access control entries.  Versions 1-3.  Forwarded to the controller.
Task<Response> handle(RequestContext& ctx, const Request& request) {
  return change_acls(ctx, request, &Response::results, request.creations.size());
}

Api api() { return make_api<handle, check_codes>(Listeners::all); }

}  // namespace muir::server::create_acls_handler
