#pragma once

#include <string>
#include <vector>

namespace muir::server {

// What the help says about an option or an argument.
struct OptionDescription {
  std::vector<std::string> names;    // "-t", "--topic"; empty for an argument.
  std::string value_name;            // "TEXT", or the name of an argument; empty for a flag.
  std::vector<std::string> choices;  // All values, if it has a fixed set.
  std::string help;
  std::string default_value;
  bool is_required = false;
  bool is_list = false;

  bool is_argument() const { return names.empty(); }
};

// What the help says about a command and the commands below it.  Completion scripts and manual pages are made from it.
struct CommandTree {
  std::string name;  // "list"
  std::string path;  // "muir topic list"
  std::string description;
  std::string example;
  std::vector<OptionDescription> options;
  std::vector<CommandTree> commands;
};

// Returns `tree` and all commands below it, each before its own commands.
inline std::vector<const CommandTree*> all_commands(const CommandTree& tree) {
  std::vector<const CommandTree*> all{&tree};
  for (std::size_t i = 0; i < all.size(); ++i)
    for (const CommandTree& command : all[i]->commands) all.push_back(&command);
  return all;
}

}  // namespace muir::server
