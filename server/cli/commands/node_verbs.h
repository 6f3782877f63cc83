#pragma once

#include "server/cli/commands/verbs.h"

namespace muir::server {

// Adds `nodes`, `quorum` and `api-versions` to `muir cluster`.
void add_node_verbs(Verbs& verbs, const Command& cluster);

}  // namespace muir::server
