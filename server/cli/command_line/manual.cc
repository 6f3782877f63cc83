#include "server/cli/command_line/manual.h"

#include <algorithm>
#include <string_view>

#include <fmt/format.h>
#include <fmt/ranges.h>

namespace muir::server {
namespace {

constexpr std::string_view kIntroduction = R"(.SH DESCRIPTION
Muir speaks the protocol of Apache Kafka and keeps its configuration files and data directories.
.B muir \fICOMMAND\fB \-\-help
lists the options of a command, with an example.
)";

constexpr std::string_view kFilesAndExamples = R"(.SH FILES
.TP
.I /etc/muir/server.properties
The settings of the service muir.
.TP
.I /var/lib/muir
Its data.
.SH EXAMPLES
.nf
systemctl start muir
echo hello | muir produce \-t greetings
muir consume \-t greetings \-e
.fi
)";

// Escapes text for roff, also at the start of a line.
std::string roff(std::string_view text) {
  static const std::map<char, std::string_view> kEscapes{{'\\', "\\e"},  {'-', "\\-"},   {'\'', "\\(aq"},
                                                         {'`', "\\(ga"}, {'"', "\\(dq"}, {'\n', "\n\\&"}};
  std::string escaped = text.starts_with('.') ? "\\&" : "";
  for (const char& c : text) escaped += kEscapes.contains(c) ? kEscapes.at(c) : std::string_view(&c, 1);
  return escaped;
}

std::string page_name(std::string path) {
  std::ranges::replace(path, ' ', '-');
  return path;
}

std::string synopsis(const CommandTree& command) {
  std::string text = fmt::format(".SH SYNOPSIS\n.B {}\n", roff(command.path));
  if (!command.commands.empty()) text += "\\fICOMMAND\\fR\n";
  text += "[\\fIOPTION\\fR...]\n";
  for (const OptionDescription& option : command.options) {
    if (!option.is_argument() && !option.is_required) continue;
    std::string word = fmt::format("\\fI{}\\fR{}", roff(option.value_name), option.is_list ? "..." : "");
    if (!option.is_argument()) word.insert(0, fmt::format("\\fB{}\\fR ", roff(option.names.back())));
    text += option.is_required ? word + "\n" : "[" + word + "]\n";
  }
  return text;
}

std::string entry(const OptionDescription& option) {
  std::string text = ".TP\n";
  if (!option.is_argument()) text += fmt::format("\\fB{}\\fR", roff(fmt::to_string(fmt::join(option.names, ", "))));
  if (!option.value_name.empty())
    text += fmt::format("{}\\fI{}\\fR", option.is_argument() ? "" : " ", roff(option.value_name));
  text += "\n" + roff(option.help);
  if (option.is_argument() && !option.choices.empty()) text += fmt::format(": {}", fmt::join(option.choices, ", "));
  if (!option.default_value.empty()) text += "; default: " + roff(option.default_value);
  return text + "\n";
}

std::string page(const CommandTree& command) {
  const std::size_t last_space = command.path.rfind(' ');
  const bool is_program = last_space == std::string::npos;
  std::string text = fmt::format(".TH {0} 1 \"\" \"Muir\" \"User Commands\"\n.ad l\n.nh\n.SH NAME\n{0} \\- {1}\n{2}",
                                 roff(page_name(command.path)), roff(command.description), synopsis(command));
  if (is_program) text += kIntroduction;
  if (!command.commands.empty()) text += ".SH COMMANDS\n";
  for (const CommandTree& verb : command.commands)
    text += fmt::format(".TP\n.B {}\n{}.  See\n.BR {} (1).\n", roff(verb.name), roff(verb.description),
                        roff(page_name(verb.path)));
  text += ".SH OPTIONS\n";
  for (const OptionDescription& option : command.options) text += entry(option);
  if (!command.example.empty()) text += fmt::format(".SH EXAMPLE\n.nf\n{}\n.fi\n", roff(command.example));
  if (is_program) text += kFilesAndExamples;
  text += ".SH SEE ALSO\n";
  if (!is_program) text += fmt::format(".BR {} (1).\n", roff(page_name(command.path.substr(0, last_space))));
  return text + "The manual in /usr/share/doc/muir, which begins with README.md.\n";
}

}  // namespace

std::map<std::string, std::string> manual_pages(const CommandTree& program) {
  std::map<std::string, std::string> pages;
  for (const CommandTree* command : all_commands(program)) pages[page_name(command->path) + ".1"] = page(*command);
  return pages;
}

}  // namespace muir::server
