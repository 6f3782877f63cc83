#include "server/cli/command_line/usage_hints.h"

#include <algorithm>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "wire/base/closest_name.h"

namespace muir::server {
namespace {

// The verbs of other tools, and ours for the same.
constexpr std::pair<std::string_view, std::string_view> kSynonyms[] = {
    {"ls", "list"},       {"rm", "delete"},     {"rm", "remove"},         {"remove", "delete"}, {"delete", "remove"},
    {"add", "create"},    {"create", "add"},    {"create", "set"},        {"alter", "set"},     {"get", "describe"},
    {"show", "describe"}, {"info", "describe"}, {"seek", "reset-offsets"}};

struct KafkaOption {
  std::string_view command;  // Ours, with the commands below it.  Empty for all.
  std::string_view name;
  std::string_view advice;
};

// The options of Kafka's tools that have other names here.
constexpr KafkaOption kKafkaOptions[] = {
    {"consume", "--from-beginning", "Reading starts at the beginning by default; `-o end` starts at the end."},
    {"consume", "--max-messages", "Use `-c COUNT`."},
    {"consume", "--include", "Use `-t '^REGEX'`."},
    {"consume", "--whitelist", "Use `-t '^REGEX'`."},
    {"consume", "--isolation-level", "Use `-X isolation.level=LEVEL`."},
    {"consume", "--formatter", "Use `-f FORMAT`, `-J` or `--decode`."},
    {"consume", "--formatter-property", "Use `-K DELIMITER` to print keys, or `-f FORMAT`."},
    {"produce", "--reader-property", "Use `-K DELIMITER` to read keys."},
    {"produce", "--request-required-acks", "Use `-X acks=COUNT`."},
    {"produce", "--compression-codec", "Use `-z CODEC`."},
    {"topic", "--topic", "Give the name of the topic without it."},
    {"group", "--group", "Give the name of the group without it."},
    {"", "--broker-list", "Use `-b HOST:PORT`."},
    {"", "--consumer.config", "Use `--command-config FILE`."},
    {"", "--producer.config", "Use `--command-config FILE`."},
    {"", "--command-property", "Use `-X KEY=VALUE`."},
    {"", "--consumer-property", "Use `-X KEY=VALUE`."},
    {"", "--producer-property", "Use `-X KEY=VALUE`."},
};

struct NamedCommand {
  const CommandTree* command;
  std::size_t word_count = 0;
};

NamedCommand innermost_command(const CommandTree& program, const std::vector<std::string>& words) {
  NamedCommand named{&program};
  for (const std::string& word : words) {
    const auto inner = std::ranges::find(named.command->commands, word, &CommandTree::name);
    if (inner == named.command->commands.end()) break;
    named = {&*inner, named.word_count + 1};
  }
  return named;
}

std::vector<std::string_view> names_below(const CommandTree& command) {
  std::vector<std::string_view> names;
  names.reserve(command.commands.size());
  for (const CommandTree& inner : command.commands) names.emplace_back(inner.name);
  return names;
}

std::optional<std::string_view> meant_name(std::string_view word, const std::vector<std::string_view>& names) {
  for (const auto& [other, ours] : kSynonyms)
    if (word == other && std::ranges::count(names, ours) > 0) return ours;
  const auto is_begun = [&](std::string_view name) { return name.starts_with(word); };
  if (std::ranges::count_if(names, is_begun) == 1) return *std::ranges::find_if(names, is_begun);
  return closest_name(word, names);
}

}  // namespace

std::vector<std::string> rewrite_help(const CommandTree& program, std::vector<std::string> words) {
  const auto help = std::ranges::find(words, std::string_view("help"));
  if (help == words.end() || (help + 1 != words.end() && help[1].starts_with('-'))) return words;
  const std::vector<std::string> before(words.begin(), help);
  const auto [command, word_count] = innermost_command(program, before);
  if (word_count < before.size() || command->commands.empty()) return words;  // It is an argument.
  words.erase(help);
  words.emplace_back("--help");
  return words;
}

std::optional<UnknownCommand> find_unknown_command(const CommandTree& program, const std::vector<std::string>& words) {
  const auto [command, word_count] = innermost_command(program, words);
  if (word_count == words.size() || command->commands.empty() || words[word_count].starts_with('-'))
    return std::nullopt;
  const auto names = names_below(*command);
  const auto meant = meant_name(words[word_count], names);
  if (!meant && std::ranges::any_of(command->options, &OptionDescription::is_argument)) return std::nullopt;
  const std::string suggestion = meant ? fmt::format("Did you mean `{} {}`?  ", command->path, *meant) : "";
  return UnknownCommand{fmt::format("There is no command `{}`.  {}The commands are: {}", words[word_count], suggestion,
                                    fmt::join(names, ", ")),
                        word_count == 0};
}

std::optional<std::string> usage_hint(const CommandTree& program, const std::vector<std::string>& words) {
  const CommandTree& command = *innermost_command(program, words).command;
  std::vector<std::string_view> options;
  for (const OptionDescription& option : command.options)
    options.insert(options.end(), option.names.begin(), option.names.end());
  for (const std::string_view word : words) {
    if (word == "--") break;
    const std::string_view name = word.substr(0, word.find('='));
    if (!name.starts_with("--") || std::ranges::count(options, name) > 0) continue;
    const bool is_client = std::ranges::count(options, std::string_view("--command-config")) > 0;
    for (const KafkaOption& option : kKafkaOptions)
      if (is_client && option.name == name && command.path.starts_with(fmt::format("muir {}", option.command)))
        return fmt::format("`{}` is an option of Kafka's tools.  {}", name, option.advice);
    if (const auto meant = meant_name(name, options))
      return fmt::format("There is no option `{}`.  Did you mean `{}`?", name, *meant);
  }
  if (command.commands.empty()) return std::nullopt;
  return fmt::format("Options follow the command.  The commands of `{}` are: {}", command.path,
                     fmt::join(names_below(command), ", "));
}

}  // namespace muir::server
