#pragma once

#include <optional>
#include <string>
#include <vector>

#include "server/cli/command_line/command_tree.h"

// Help for mistyped command lines.  `words` are the arguments after the name of the program.
namespace muir::server {

// Turns `help topic list` and `topic help list` into `topic list --help`.
std::vector<std::string> rewrite_help(const CommandTree& program, std::vector<std::string> words);

struct UnknownCommand {
  std::string message;  // Suggests a similar command, and lists all.
  bool is_first_word = false;
};

std::optional<UnknownCommand> find_unknown_command(const CommandTree& program, const std::vector<std::string>& words);

// Returns the commands if one is missing, or the option that a mistyped one may mean.
std::optional<std::string> usage_hint(const CommandTree& program, const std::vector<std::string>& words);

}  // namespace muir::server
