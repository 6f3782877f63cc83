#pragma once

#include "server/cli/command_line/command_line.h"

namespace muir::server {

// Adds `muir log remains`, which lists, prints and removes stray directories.
void add_remains_command(const Command& log);

}  // namespace muir::server
