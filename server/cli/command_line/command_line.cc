#include "server/cli/command_line/command_line.h"

#include <algorithm>
#include <string_view>
#include <vector>

#include <CLI/CLI.hpp>
#include <fmt/format.h>

#include "server/cli/command_line/command_tree.h"
#include "server/cli/command_line/printable_text.h"
#include "server/cli/command_line/usage_hints.h"

namespace muir::server {
namespace {

constexpr std::size_t kHelpColumn = 42;  // The column of the options' descriptions.
constexpr std::string_view kExamplePrefix = "Example: ";

// CLI11 would read 010 as an octal number.
std::string remove_leading_zeros(std::string& number) {
  const std::size_t first = std::min(number.find_first_not_of(" +-"), number.size());
  while (first + 1 < number.size() && number[first] == '0' && number[first + 1] >= '0' && number[first + 1] <= '9')
    number.erase(first, 1);
  return "";
}

OptionDescription describe(const CLI::Option& option) {
  OptionDescription described{.help = option.get_description(),
                              .default_value = option.get_default_str(),
                              .is_required = option.get_required(),
                              .is_list = option.get_items_expected_max() > 1};
  for (const std::string& name : option.get_snames()) described.names.push_back("-" + name);
  for (const std::string& name : option.get_lnames()) described.names.push_back("--" + name);
  const std::string type = option.get_type_name();
  if (option.get_items_expected_max() > 0) described.value_name = described.is_argument() ? option.get_name() : type;
  if (type.starts_with('{')) described.choices = CLI::detail::split(type.substr(1, type.size() - 2), ',');
  return described;
}

// Adds the options and commands of `app` to `tree`.  A group of options is a command without a name.
void describe(const CLI::App& app, CommandTree& tree) {
  for (const CLI::Option* option : app.get_options())
    if (option != app.get_help_ptr()) tree.options.push_back(describe(*option));
  for (const CLI::App* command : app.get_subcommands({})) {
    const std::string& name = command->get_name();
    if (name.empty()) {
      describe(*command, tree);
      continue;
    }
    const std::string footer = command->get_footer();
    CommandTree& added =
        tree.commands.emplace_back(CommandTree{name, tree.path + " " + name, command->get_description()});
    if (footer.starts_with(kExamplePrefix)) added.example = footer.substr(kExamplePrefix.size());
    describe(*command, added);
  }
  if (app.get_parent() == nullptr || !app.get_name().empty()) tree.options.push_back(describe(*app.get_help_ptr()));
}

// Returns the innermost command that the arguments name.
const CLI::App* chosen_command(const CLI::App* app) {
  for (const CLI::App* command : app->get_subcommands({}))
    if (!command->get_name().empty() && command->parsed()) return chosen_command(command);
  return app;
}

}  // namespace

CommandLine::CommandLine(const std::string& description, const std::string& version)
    : app_(std::make_unique<CLI::App>(description, "muir")), actions_(std::make_unique<CommandActions>()) {
  app_->get_formatter()->column_width(kHelpColumn);  // Set first, because each command copies it.
  app_->require_subcommand(1);
  app_->set_version_flag("--version", version);
}

CommandLine::~CommandLine() = default;

Command CommandLine::program(std::string chosen) const { return Command(*app_, *actions_, std::move(chosen)); }

CommandTree CommandLine::tree() const {
  CommandTree tree{"muir", "muir", app_->get_description()};
  describe(*app_, tree);
  return tree;
}

int CommandLine::run(int argc, char** argv) const {
  const CommandTree program = tree();
  const std::vector<std::string> words = rewrite_help(program, {argv + std::min(argc, 1), argv + argc});
  const auto unknown = find_unknown_command(program, words);
  if (unknown && unknown->is_first_word) {
    print_notice("muir", unknown->message);
    return 1;
  }
  try {
    app_->parse(std::vector<std::string>(words.rbegin(), words.rend()));
  } catch (const CLI::ParseError& error) {
    if (unknown) {
      print_notice("muir", unknown->message);
      return error.get_exit_code() != 0 ? error.get_exit_code() : static_cast<int>(CLI::ExitCodes::ExtrasError);
    }
    const int code = app_->exit(error);
    if (const auto hint = usage_hint(program, words); hint && code != 0) print_notice("muir", *hint);
    return code;
  }
  const auto action = actions_->find(chosen_command(app_.get()));
  return action == actions_->end() ? 0 : action->second();
}

Option& Option::required() {
  if (option_ != nullptr) option_->required();
  return *this;
}

Option& Option::show_default() {
  if (option_ != nullptr) option_->capture_default_str();
  return *this;
}

Option& Option::take_last() {
  if (option_ != nullptr) option_->take_last();
  return *this;
}

Option& Option::take_one_value() {
  if (option_ != nullptr) option_->allow_extra_args(false);
  return *this;
}

Option& Option::not_empty() {
  if (option_ != nullptr)
    option_->check([](const std::string& value) -> std::string { return value.empty() ? "must not be empty" : ""; });
  return *this;
}

Command Command::inner(CLI::App& app) const {
  Command command(app, *actions_, "");
  command.has_options_ = has_options_ && (chosen_.empty() || chosen_ == app.get_name());
  return command;
}

Command Command::add_command(const std::string& name, const std::string& description) const {
  return inner(*app_->add_subcommand(name, description));
}

Command Command::add_group(const std::string& name, std::size_t min, std::size_t max) const {
  return inner(*app_->add_option_group(name)->require_option(min, max));
}

void Command::require_command() const { app_->require_subcommand(1); }

void Command::exclude(const Command& command) const { app_->excludes(command.app_); }

template <class Value>
Option Command::add(const std::string& names, Value& value, const std::string& help) const {
  if (!has_options_) return Option(nullptr);
  CLI::Option* const option = app_->add_option(names, value, help);
  if constexpr (std::is_integral_v<Value> || std::is_same_v<Value, std::optional<std::int32_t>> ||
                std::is_same_v<Value, std::optional<std::int64_t>>)
    option->transform(CLI::Validator(remove_leading_zeros, ""));
  return Option(option);
}

template Option Command::add(const std::string&, std::string&, const std::string&) const;
template Option Command::add(const std::string&, std::optional<std::string>&, const std::string&) const;
template Option Command::add(const std::string&, std::vector<std::string>&, const std::string&) const;
template Option Command::add(const std::string&, std::int16_t&, const std::string&) const;
template Option Command::add(const std::string&, std::int32_t&, const std::string&) const;
template Option Command::add(const std::string&, std::optional<std::int32_t>&, const std::string&) const;
template Option Command::add(const std::string&, std::int64_t&, const std::string&) const;
template Option Command::add(const std::string&, std::optional<std::int64_t>&, const std::string&) const;
template Option Command::add(const std::string&, std::uint64_t&, const std::string&) const;
template Option Command::add(const std::string&, double&, const std::string&) const;

Option Command::add_flag(const std::string& names, bool& value, const std::string& help) const {
  return Option(has_options_ ? app_->add_flag(names, value, help) : nullptr);
}

Option Command::add_choice(const std::string& names, std::function<void(std::int64_t)> take,
                           const std::map<std::string, std::int64_t>& choices, const std::string& shown,
                           const std::string& help) const {
  if (!has_options_) return Option(nullptr);
  CLI::Option* const option = app_->add_option_function<std::int64_t>(names, std::move(take), help);
  // Takes the number of a choice, too: scripts may use it.
  const auto choose = [choices, shown](std::string& text) -> std::string {
    const auto found = choices.find(text);
    if (found != choices.end()) {
      text = std::to_string(found->second);
      return "";
    }
    const bool is_number =
        std::ranges::any_of(choices, [&](const auto& one) { return std::to_string(one.second) == text; });
    return is_number ? "" : fmt::format("{} is not one of {}", text, shown);
  };
  option->transform(CLI::Validator(choose, ""));
  return Option(option->type_name(shown));
}

void Command::set_example(const std::string& example) const { app_->footer(std::string(kExamplePrefix) + example); }

void Command::set_action(CommandAction action) const { (*actions_)[app_] = std::move(action); }

}  // namespace muir::server
