#include "server/cli/command_line/storage_arguments.h"

#include <algorithm>
#include <optional>

#include "server/cli/command_line/command_tree.h"

namespace muir::server {
namespace {

struct NamedOption {
  std::string name;
  bool takes_value = false;
};

// Returns the option that has this name, or the only long one that begins with it.
std::optional<NamedOption> find_abbreviated(const CommandTree& command, const std::string& given) {
  std::vector<NamedOption> candidates;
  for (const OptionDescription& option : command.options) {
    for (const std::string& name : option.names) {
      if (!name.starts_with(given)) continue;
      candidates.push_back({name, !option.value_name.empty()});
      if (name == given) return candidates.back();
    }
  }
  if (candidates.size() != 1 || given.size() <= 2) return std::nullopt;
  return candidates.front();
}

}  // namespace

std::vector<std::string> rewrite_storage_arguments(const CommandLine& command_line, std::vector<std::string> words) {
  if (words.size() < 2 || (words[1] != "format" && words[1] != "storage")) return words;
  if (words.back() == "--") words.pop_back();
  const CommandTree program = command_line.tree();
  const CommandTree* command = &program;
  std::vector<std::string> rewritten{words.front()};
  for (std::size_t i = 1; i < words.size(); ++i) {
    const std::string& word = words[i];
    const auto inner = std::ranges::find(command->commands, word, &CommandTree::name);
    if (inner != command->commands.end()) command = &*inner;
    const std::size_t equals = word.find('=');
    const bool has_value = equals != std::string::npos;
    const auto option = find_abbreviated(*command, word.substr(0, equals));
    if (!option || (has_value && !option->takes_value)) {
      rewritten.push_back(word);
      continue;
    }
    rewritten.push_back(option->name);
    if (has_value)
      rewritten.push_back(word.substr(equals + 1));
    else if (option->takes_value && i + 1 < words.size())
      rewritten.push_back(words[++i]);
  }
  return rewritten;
}

}  // namespace muir::server
