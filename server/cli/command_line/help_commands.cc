#include "server/cli/command_line/help_commands.h"

#include <cstdio>
#include <filesystem>
#include <fstream>

#include <fmt/format.h>

#include "server/cli/command_line/completion.h"
#include "server/cli/command_line/manual.h"
#include "wire/base/result.h"

namespace muir::server {
namespace {

int fail_to_write(std::string_view what, const std::string& reason) {
  fmt::print(stderr, "muir: Failed to write {}: {}\n", what, reason);
  return 1;
}

}  // namespace

HelpCommands::HelpCommands(const CommandLine& command_line)
    : command_line_(command_line),
      completion_(
          command_line.program().add_command("completion", "Print a script that completes commands in a shell")),
      manual_(command_line.program().add_command("manual", "Write a manual page for each command")) {
  completion_
      .add_choice("SHELL", shell_, {{"bash", Shell::bash}, {"zsh", Shell::zsh}, {"fish", Shell::fish}},
                  "{bash,zsh,fish}", "The shell")
      .required();
  completion_.set_example("source <(muir completion bash)");
  manual_.add("DIRECTORY", directory_, "Directory for the pages; created if needed").required().not_empty();
  manual_.set_example("muir manual ~/.local/share/man/man1");
  // CommandLine::run() turns this command into --help.
  const Command help = command_line.program().add_command("help", "Print the help of a command");
  help.add("COMMAND", help_words_, "The words of the command");
  help.set_example("muir help topic create");
  completion_.set_action([this] { return print_completion(); });
  manual_.set_action([this] { return write_manual(); });
}

int HelpCommands::print_completion() const {
  const auto make = shell_ == Shell::bash ? bash_completion : shell_ == Shell::zsh ? zsh_completion : fish_completion;
  if (std::fputs(make(command_line_.tree()).c_str(), stdout) >= 0 && std::fflush(stdout) == 0) return 0;
  return fail_to_write("the script", last_system_error().message());
}

int HelpCommands::write_manual() const {
  std::error_code error;
  std::filesystem::create_directories(directory_, error);
  if (error) return fail_to_write(directory_, error.message());
  for (const auto& [name, text] : manual_pages(command_line_.tree())) {
    const std::string path = directory_ + "/" + name;
    std::ofstream file(path);
    file << text;
    file.close();
    if (!file) return fail_to_write(path, last_system_error().message());
  }
  return 0;
}

}  // namespace muir::server
