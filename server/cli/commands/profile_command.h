#pragma once

#include "server/cli/command_line/command_line.h"

namespace muir::server {

// Adds `muir profile`, which saves the client settings of clusters under names.
void add_profile_command(const Command& program);

}  // namespace muir::server
