#pragma once

#include <optional>
#include <string_view>

#include "server/errors/api_error.h"
#include "wire/base/result.h"
#include "wire/codec/error_code.h"

namespace muir::wire {
struct CreateAclsRequest;
struct DeleteAclsRequest;
struct DescribeAclsRequest;
}  // namespace muir::wire

namespace muir::server {

class RequestContext;

// Checks that no type, pattern, operation or permission has the code 0, UNKNOWN.  Kafka refuses such a request while it
// decodes it, and closes the connection.  Fails with HandlerErrc::unknown_element.
Result<> check_codes(const wire::CreateAclsRequest& request);
Result<> check_codes(const wire::DeleteAclsRequest& request);
Result<> check_codes(const wire::DescribeAclsRequest& request);

// Returns why this principal, or any principal, may not change ACLs here.  The checks are in Kafka's order.
std::optional<ApiErrorView> refusal_to_change_acls(RequestContext& ctx);

}  // namespace muir::server
