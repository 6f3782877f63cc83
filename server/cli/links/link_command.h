#pragma once

#include "server/cli/command_line/command_line.h"

namespace muir::server {

class Verbs;

// `muir link`: docs/start/move-by-link.md.
void add_link_command(Verbs& verbs, const Command& program);

}  // namespace muir::server
