#include "server/handlers/steps/acl_requests.h"
#include "server/request/descriptions/describe_access.h"
#include "server/request/serve.h"

namespace muir::server::describe_acls_handler {

// DescribeAcls (API key 29): returns the access control entries that match a filter, by resource.  Versions 1-3.
Api api() { return make_api<handle, check_codes>(Listeners::all); }

}  // namespace muir::server::describe_acls_handler
