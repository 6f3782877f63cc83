#pragma once

#include "server/cli/commands/verbs.h"

namespace muir::server {

// Adds list, describe, delete and reset-offsets to `muir group`.
void add_group_verbs(Verbs& verbs, const Command& group);

}  // namespace muir::server
