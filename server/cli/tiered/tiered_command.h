#pragma once

#include "server/cli/command_line/command_line.h"
#include "server/cli/commands/verbs.h"

namespace muir::server {

// Adds `muir tiered check` and `muir tiered restore`: docs/operate/backup.md.
void add_tiered_command(Verbs& verbs, const Command& program);

}  // namespace muir::server
