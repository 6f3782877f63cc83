#pragma once

#include "server/admin/console/api_call.h"

namespace muir::server::console {

// Responds with a page of messages, or with one step of a search.  The client continues with the cursors of the
// response, so the server keeps no state, and a search ends when its client sends no further request (ADR 127).
operations::JsonResult read_messages(ApiCall& call);

operations::OperationError no_such_partition(const std::string& topic, std::int32_t partition);

}  // namespace muir::server::console
