#include "server/handlers/steps/change_acls.h"
#include "server/request/serve.h"
#include "wire/schema/delete_acls_request.h"
#include "wire/schema/delete_acls_response.h"

namespace muir::server::delete_acls_handler {

using Request = wire::DeleteAclsRequest;
using Response = wire::DeleteAclsResponse;

// DeleteAcls (API key 31): deletes the access control entries that match its filters.  Versions 1-3.  Forwarded to the
// controller.
Task<Response> handle(RequestContext& ctx, const Request& request) {
  return change_acls(ctx, request, &Response::filter_results, request.filters.size());
}

Api api() { return make_api<handle, check_codes>(Listeners::all); }

}  // namespace muir::server::delete_acls_handler
