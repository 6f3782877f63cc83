#pragma once

#include "server/cli/commands/verbs.h"

namespace muir::server {

// Adds `muir connection list` and `close`.
void add_connection_verbs(Verbs& verbs, const Command& connection);

}  // namespace muir::server
