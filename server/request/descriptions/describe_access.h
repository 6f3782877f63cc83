#pragma once

#include "server/request/request_context.h"
#include "wire/schema/describe_acls_request.h"
#include "wire/schema/describe_acls_response.h"
#include "wire/schema/describe_client_quotas_request.h"
#include "wire/schema/describe_client_quotas_response.h"
#include "wire/schema/describe_user_scram_credentials_request.h"
#include "wire/schema/describe_user_scram_credentials_response.h"

// The handlers that describe ACLs, client quotas and SCRAM users.  They need nothing but ctx.access_image(), so a proxy
// calls them too.
namespace muir::server {

namespace describe_acls_handler {
Task<wire::DescribeAclsResponse> handle(RequestContext& ctx, const wire::DescribeAclsRequest& request);
}
using describe_acls_handler::handle;
namespace describe_client_quotas_handler {
Task<wire::DescribeClientQuotasResponse> handle(RequestContext& ctx, const wire::DescribeClientQuotasRequest& request);
}
using describe_client_quotas_handler::handle;
namespace describe_user_scram_credentials_handler {
Task<wire::DescribeUserScramCredentialsResponse> handle(RequestContext& ctx,
                                                        const wire::DescribeUserScramCredentialsRequest& request);
}
using describe_user_scram_credentials_handler::handle;

}  // namespace muir::server
