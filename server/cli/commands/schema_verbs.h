#pragma once

#include "server/cli/commands/verbs.h"

namespace muir::server {

// Adds the verbs of `muir schema`.
void add_schema_verbs(Verbs& verbs, const Command& schema);

}  // namespace muir::server
