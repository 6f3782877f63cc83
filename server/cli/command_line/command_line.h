#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>

namespace CLI {
class App;
class Option;
}  // namespace CLI

namespace muir::server {

struct CommandTree;

// Runs a command after its options are set.  Returns the exit code of the process.
using CommandAction = std::function<int()>;
using CommandActions = std::map<const CLI::App*, CommandAction>;

// An option of a command.  It is null if its command is not the chosen one.
class Option {
 public:
  explicit Option(CLI::Option* option) : option_(option) {}

  Option& required();
  Option& show_default();    // In the help: the value that the variable has now.
  Option& take_last();       // Given several times, the last one counts.
  Option& take_one_value();  // Each time that it is given.  Otherwise a list takes all words that follow.
  Option& not_empty();       // Refuses "", which a script gives when a variable is not set.

 private:
  CLI::Option* option_;
};

// A command of the program, or a group of its options.  Commands are defined through this class, because CLI11's
// headers take ten seconds to compile in each file that uses them (ADR 108).  Copies are the same command.
class Command {
 public:
  Command(CLI::App& app, CommandActions& actions, std::string chosen)
      : app_(&app), actions_(&actions), chosen_(std::move(chosen)) {}

  Command add_command(const std::string& name, const std::string& description) const;
  // Adds a group.  At least `min` and at most `max` of its options must be given; a `max` of 0 is no limit.
  Command add_group(const std::string& name, std::size_t min, std::size_t max) const;
  void require_command() const;
  // For a group: with `command`, its options are neither required nor allowed.
  void exclude(const Command& command) const;

  // Adds an option that sets `value`, or adds to it if that is a list.  `names`: "-t,--topic"; without a hyphen it is
  // an argument.  Defined for strings, numbers, std::optional of both, and lists of strings.
  template <class Value>
  Option add(const std::string& names, Value& value, const std::string& help) const;
  Option add_flag(const std::string& names, bool& value, const std::string& help) const;

  // Adds an option with a fixed set of values.  `shown`: these values in the help.
  template <class Value>
  Option add_choice(const std::string& names, Value& value, const std::map<std::string, Value>& choices,
                    const std::string& shown, const std::string& help) const {
    return add_choice(
        names, [&value](std::int64_t number) { value = static_cast<Value>(number); }, numbers_of(choices), shown, help);
  }

  template <class Value>
  Option add_choice(const std::string& names, std::optional<Value>& value, const std::map<std::string, Value>& choices,
                    const std::string& shown, const std::string& help) const {
    return add_choice(
        names, [&value](std::int64_t number) { value = static_cast<Value>(number); }, numbers_of(choices), shown, help);
  }

  void set_example(const std::string& example) const;

  // Sets what the command does if none of its subcommands is given.  Everything that `action` refers to must live until
  // CommandLine::run() returns.
  void set_action(CommandAction action) const;

 private:
  template <class Value>
  static std::map<std::string, std::int64_t> numbers_of(const std::map<std::string, Value>& choices) {
    std::map<std::string, std::int64_t> numbers;
    for (const auto& [name, choice] : choices) numbers[name] = static_cast<std::int64_t>(choice);
    return numbers;
  }

  Option add_choice(const std::string& names, std::function<void(std::int64_t)> take,
                    const std::map<std::string, std::int64_t>& choices, const std::string& shown,
                    const std::string& help) const;

  Command inner(CLI::App& app) const;

  CLI::App* app_;
  CommandActions* actions_;
  std::string chosen_;  // If it is not empty, only the subcommand of this name gets options.
  bool has_options_ = true;
};

// The command line of the program: one of several commands with its options.
class CommandLine {
 public:
  CommandLine(const std::string& description, const std::string& version);
  ~CommandLine();

  // Returns the program, to which the commands are added.  If one is `chosen`, the others get no options, because to
  // define all takes a quarter of the time of a short command.
  Command program(std::string chosen = "") const;

  CommandTree tree() const;

  // Sets the variables of the options, and runs the action of the chosen command.  Prints the help or a usage error
  // instead if the arguments require that.  Returns the exit code of the process.
  int run(int argc, char** argv) const;

 private:
  std::unique_ptr<CLI::App> app_;
  std::unique_ptr<CommandActions> actions_;
};

}  // namespace muir::server
