#pragma once

#include <string>

#include "server/cli/command_line/command_tree.h"

namespace muir::server {

// Each returns a script that completes the commands, the options and the fixed values of `program`.  Other values are
// completed as file names.  The scripts do not run the program.
std::string bash_completion(const CommandTree& program);
std::string zsh_completion(const CommandTree& program);
std::string fish_completion(const CommandTree& program);

}  // namespace muir::server
