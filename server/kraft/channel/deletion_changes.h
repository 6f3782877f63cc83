#pragma once

#include "server/kraft/channel/controller_channel.h"
#include "server/metadata/links/deletion_calls.h"

namespace muir::server {

// After an error that is not final, the change may still be made.
Task<LinkResult<DeletionOutcome>> change_deletions(ControllerChannel& controller, DeletionChange change);

}  // namespace muir::server
