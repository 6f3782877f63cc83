#pragma once

#include <map>
#include <string>

#include "server/cli/command_line/command_tree.h"

namespace muir::server {

// Returns a manual page in roff for each command, by the name of its file: muir.1, muir-topic.1, muir-topic-list.1.
std::map<std::string, std::string> manual_pages(const CommandTree& program);

}  // namespace muir::server
