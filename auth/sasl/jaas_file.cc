#include "auth/sasl/jaas_file.h"

#include <utility>

#include <fmt/format.h>

#include "auth/sasl/jaas_tokens.h"
#include "wire/codec/utf8.h"

namespace muir::auth {
namespace {

constexpr std::string_view kFileSigns = "=;,{}";

// Replaces ${name}.  Nothing for a name that has no value; `${{...}}` and what is not closed stay as they are.
std::optional<std::string> expand(std::string_view text, const JaasFile::Properties& properties) {
  std::string out;
  for (;;) {
    const auto begin = text.find("${");
    const bool is_doubled = begin != std::string_view::npos && text.substr(begin).starts_with("${{");
    const auto end = begin == std::string_view::npos ? begin : text.find(is_doubled ? "}}" : "}", begin);
    if (end == std::string_view::npos) return out.append(text);
    out.append(text.substr(0, begin));
    if (is_doubled) {
      out.append(text.substr(begin, end + 2 - begin));
    } else {
      const std::string name(text.substr(begin + 2, end - begin - 2));
      const auto value = name == "/" ? std::optional<std::string>("/") : properties(name);
      if (!value) return std::nullopt;
      out.append(*value);
    }
    text.remove_prefix(end + (is_doubled ? 2 : 1));
  }
}

}  // namespace

JaasFile::Result JaasFile::parse(std::string_view text, const Properties& properties) {
  const std::string decoded = wire::replace_invalid_utf8(text);
  JaasTokens tokens(decoded, kFileSigns);
  const auto failure = [&tokens](std::string_view why) { return fmt::format("line {}: {}", tokens.line(), why); };
  JaasFile file;
  while (const auto name = tokens.next()) {
    const auto opened = tokens.next();
    if (!opened || !opened->is_sign('{')) return failure("a section does not have the form `Name { ... };`");
    std::vector<LoginModule> modules;
    for (;;) {
      const auto class_name = tokens.next();
      if (!class_name) return failure("a section does not end with `};`");
      if (class_name->is_sign('}')) break;
      LoginModule module{class_name->text, {}};
      if (const auto problem = read_jaas_options(tokens, module.options); !problem.empty()) return failure(problem);
      for (auto& [option, value] : module.options) {
        auto expanded = expand(value, properties);
        if (!expanded)
          return failure(fmt::format("the option {} names a ${{property}} that KAFKA_OPTS does not define", option));
        value = std::move(*expanded);
      }
      modules.push_back(std::move(module));
    }
    const auto closed = tokens.next();
    if (!closed || !closed->is_sign(';')) return failure("a section does not end with `};`");
    if (modules.empty()) continue;  // As if it were not there.
    if (!file.sections_.emplace(name->text, std::move(modules)).second)
      return failure(fmt::format("the section {} occurs twice", name->text));
  }
  return file;
}

std::optional<JaasEntry> JaasFile::find(std::string_view section, JaasEntry::Module module) const {
  const auto found = sections_.find(section);
  if (found == sections_.end()) return std::nullopt;
  std::optional<JaasEntry> entry;
  for (const LoginModule& candidate : found->second) {
    if (jaas_module_of(candidate.class_name) != module) continue;
    if (!entry) entry = JaasEntry{module, {}};
    entry->options.insert(candidate.options.begin(), candidate.options.end());
  }
  return entry;
}

std::vector<std::string> JaasFile::unknown_modules(std::string_view section) const {
  std::vector<std::string> classes;
  if (const auto found = sections_.find(section); found != sections_.end())
    for (const LoginModule& module : found->second)
      if (!jaas_module_of(module.class_name)) classes.push_back(module.class_name);
  return classes;
}

}  // namespace muir::auth
