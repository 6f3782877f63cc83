#pragma once

#include "server/cli/commands/verbs.h"

namespace muir::server {

// Adds the verbs that protect topics and undo deletions.
void add_deletion_verbs(Verbs& verbs, const Command& topic);

}  // namespace muir::server
