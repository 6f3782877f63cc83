#pragma once

#include <string>
#include <vector>

#include "server/cli/command_line/command_line.h"

namespace muir::server {

// Rewrites the forms that kafka-storage takes and CLI11 does not: `-t=ID`, `--cluster-id=` with an empty value, a
// unique beginning of a long option, and `--` at the end.  `words` begin with the program.  Only those of `muir format`
// and `muir storage` change.
std::vector<std::string> rewrite_storage_arguments(const CommandLine& command_line, std::vector<std::string> words);

}  // namespace muir::server
