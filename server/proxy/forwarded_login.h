#pragma once

#include "server/request/api_table.h"

namespace muir::server {

// SaslHandshake and SaslAuthenticate in a proxy.  A broker's handlers serve them, unless the listener passes
// credentials through.  Then they are forwarded, and SaslHandshake version 0 is refused, because its tokens are not
// requests.
Task<Result<PendingResponse>> begin_login(RequestContext& ctx, ByteView body);

}  // namespace muir::server
