#include "server/cli/command_line/completion.h"

#include <algorithm>
#include <string_view>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "wire/base/shell_quoted.h"
#include "wire/base/text.h"

namespace muir::server {
namespace {

using Words = std::vector<std::string>;

std::string fish_quoted(std::string_view text) { return "'" + with_backslash_before("\\'", text) + "'"; }

std::string spaced(const Words& words) { return fmt::to_string(fmt::join(words, " ")); }

// Returns the paths of all commands, which need no escapes, in quotes.
Words quoted_paths(const CommandTree& program) {
  Words paths;
  for (const CommandTree* command : all_commands(program)) paths.push_back(shell_quoted(command->path));
  return paths;
}

constexpr std::string_view kBash = R"sh(# Completion of muir for bash, made by `muir completion bash`.
_muir() {{
  local path=muir word words options
  local current=${{COMP_WORDS[COMP_CWORD]}} previous=${{COMP_WORDS[COMP_CWORD - 1]}}
  COMPREPLY=()
  # bash splits --option=value into three words.
  if [[ $current == = ]]; then
    current=
  elif [[ $previous == = ]]; then
    previous=${{COMP_WORDS[COMP_CWORD - 2]}}
  fi
  for word in "${{COMP_WORDS[@]:1:COMP_CWORD - 1}}"; do
    case "$path $word" in
      {paths}) path+=" $word" ;;
    esac
  done
  case $path in
{commands}  esac
  [[ $current != -* ]] || words=$options
  case "$path $previous" in
{values}  esac
  mapfile -t COMPREPLY < <(compgen -W "$words" -- "$current")
}}
complete -o default -F _muir muir
)sh";

constexpr std::string_view kZsh = R"sh(#compdef muir
# Completion of muir for zsh, made by `muir completion zsh`.
{functions}
if [[ $funcstack[1] == _muir ]]; then
  _muir "$@"
else
  compdef _muir muir
fi
)sh";

constexpr std::string_view kZshCommands = R"sh( '1: :->command' '*:: :->rest'
  case $state in
    command)
      local -a verbs=({verbs})
      _describe command verbs ;;
    rest)
      case $words[1] in
{calls}      esac ;;
  esac
)sh";

constexpr std::string_view kFish = R"sh(# Completion of muir for fish, made by `muir completion fish`.
function __muir_is_at
    set -l path muir
    for word in (commandline -opc)[2..]
        contains -- "$path $word" {paths}; and set path "$path $word"
    end
    test "$path" = "$argv[1]"
end
{rules})sh";

std::string zsh_name(const CommandTree& command) {
  std::string name = "_" + command.path;
  std::ranges::replace(name, ' ', '_');
  return name;
}

// Returns the specifications of an option for _arguments.
std::string zsh_option(const OptionDescription& option) {
  const std::string action = option.choices.empty() ? "_files" : "(" + spaced(option.choices) + ")";
  const std::string value =
      option.value_name.empty() ? "" : ":" + with_backslash_before(":", option.value_name) + ":" + action;
  const std::string_view repeats = option.is_list ? "*" : "";
  if (option.is_argument()) return " \\\n    " + shell_quoted(fmt::format("{}{}", repeats, value));
  std::string specifications;
  for (const std::string& name : option.names) {
    const std::string_view joint = value.empty() ? "" : name.starts_with("--") ? "=" : "+";
    specifications += " \\\n    " + shell_quoted(fmt::format("{}{}{}[{}]{}", repeats, name, joint,
                                                             with_backslash_before("\\[]:", option.help), value));
  }
  return specifications;
}

std::string zsh_function(const CommandTree& command) {
  std::string body = "  local curcontext=$curcontext state state_descr line\n  local -A opt_args\n  _arguments -C";
  for (const OptionDescription& option : command.options)
    if (!option.is_argument() || command.commands.empty()) body += zsh_option(option);
  Words verbs;
  std::string calls;
  for (const CommandTree& verb : command.commands) {
    verbs.push_back(shell_quoted(verb.name + ":" + verb.description));
    calls += fmt::format("        {}) {} ;;\n", verb.name, zsh_name(verb));
  }
  body += verbs.empty()
              ? "\n"
              : fmt::format(kZshCommands, fmt::arg("verbs", fmt::join(verbs, "\n        ")), fmt::arg("calls", calls));
  return fmt::format("\n{}() {{\n{}}}\n", zsh_name(command), body);
}

std::string fish_option(const OptionDescription& option) {
  std::string rule;
  for (const std::string& name : option.names)
    rule += name.starts_with("--") ? " -l " + name.substr(2) : " -s " + name.substr(1);
  if (!option.is_argument() && !option.value_name.empty()) rule += " -r";
  if (!option.choices.empty())
    rule += " -f -a " + fish_quoted(spaced(option.choices));
  else if (!option.value_name.empty())
    rule += " -F";
  return rule + " -d " + fish_quoted(option.help);
}

}  // namespace

std::string bash_completion(const CommandTree& program) {
  std::string commands;
  std::string values;
  for (const CommandTree* command : all_commands(program)) {
    Words words;
    Words options;
    Words with_any_value;
    words.reserve(command->commands.size());
    for (const CommandTree& verb : command->commands) words.push_back(verb.name);
    for (const OptionDescription& option : command->options) {
      if (option.is_argument()) words.insert(words.end(), option.choices.begin(), option.choices.end());
      for (const std::string& name : option.names) {
        options.push_back(name);
        const std::string pattern = shell_quoted(command->path + " " + name);
        if (!option.choices.empty())
          values += fmt::format("    {}) words={} ;;\n", pattern, shell_quoted(spaced(option.choices)));
        else if (!option.value_name.empty())
          with_any_value.push_back(pattern);
      }
    }
    if (!with_any_value.empty()) values += fmt::format("    {}) return ;;\n", fmt::join(with_any_value, " | "));
    commands += fmt::format("    {}) words={} options={} ;;\n", shell_quoted(command->path),
                            shell_quoted(spaced(words)), shell_quoted(spaced(options)));
  }
  const Words paths = quoted_paths(program);
  return fmt::format(kBash, fmt::arg("paths", fmt::join(paths, " | \\\n      ")), fmt::arg("commands", commands),
                     fmt::arg("values", values));
}

std::string zsh_completion(const CommandTree& program) {
  std::string functions;
  for (const CommandTree* command : all_commands(program)) functions += zsh_function(*command);
  return fmt::format(kZsh, fmt::arg("functions", functions));
}

std::string fish_completion(const CommandTree& program) {
  std::string rules;
  for (const CommandTree* command : all_commands(program)) {
    const std::string start = fmt::format("complete -c muir -n \"__muir_is_at '{}'\"", command->path);
    rules += start + " -f\n";
    for (const CommandTree& verb : command->commands)
      rules += fmt::format("{} -a {} -d {}\n", start, verb.name, fish_quoted(verb.description));
    for (const OptionDescription& option : command->options) rules += start + fish_option(option) + "\n";
  }
  const Words paths = quoted_paths(program);
  return fmt::format(kFish, fmt::arg("paths", fmt::join(paths, " \\\n            ")), fmt::arg("rules", rules));
}

}  // namespace muir::server
