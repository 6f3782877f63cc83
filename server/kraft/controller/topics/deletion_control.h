#pragma once

#include "server/kraft/controller/topics/link_control.h"

namespace muir::server {

// Decides about a DeletionChange of a broker.
Decision<wire::IncrementalAlterConfigsResponse> decide_deletion_change(
    const DecideContext& context, const wire::IncrementalAlterConfigsRequest& request);

}  // namespace muir::server
