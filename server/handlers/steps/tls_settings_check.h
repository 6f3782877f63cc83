#pragma once

#include <optional>

#include "server/config/broker_config.h"
#include "server/errors/api_error.h"
#include "wire/base/task.h"

namespace muir::server {

class RequestContext;

// Returns why this node cannot use the key and trust stores of `wanted`, or nothing if it can.  Reads the key
// stores that have changed, on the thread pool.
Task<std::optional<ApiError>> check_tls(RequestContext& ctx, BrokerConfig wanted);

}  // namespace muir::server
