#pragma once

#include "server/errors/api_error.h"
#include "wire/base/ids.h"
#include "wire/schema/incremental_alter_configs_request.h"

namespace muir::server {

// Changes the levels of this process's loggers (KIP-412).  Applies all changes of `resource`, a BROKER_LOGGER, or none.
// Checks, their order and messages are Kafka's.  The levels are not stored, so a restart resets them.
ApiError alter_loggers(const wire::IncrementalAlterConfigsRequest::AlterConfigsResource& resource, NodeId this_node,
                       bool validate_only);

}  // namespace muir::server
