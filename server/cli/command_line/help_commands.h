#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "server/cli/command_line/command_line.h"

namespace muir::server {

// `muir help`, `muir completion` and `muir manual`, which describe all commands of a command line.
class HelpCommands {
 public:
  explicit HelpCommands(const CommandLine& command_line);  // Adds itself to its commands.  It outlives this object.
  HelpCommands(const HelpCommands&) = delete;

 private:
  enum class Shell : std::uint8_t { bash, zsh, fish };

  int print_completion() const;
  int write_manual() const;

  const CommandLine& command_line_;
  const Command completion_;
  const Command manual_;
  Shell shell_ = Shell::bash;
  std::string directory_;
  std::vector<std::string> help_words_;
};

}  // namespace muir::server
