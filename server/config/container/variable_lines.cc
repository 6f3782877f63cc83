#include "server/config/container/variable_lines.h"

#include <algorithm>

#include <fmt/format.h>

#include "server/config/files/properties.h"
#include "server/config/files/properties_writer.h"

namespace muir::server {
namespace {

bool is_letter_of_key(char c) {
  return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') || c == '-' || c == '_' || c == '.';
}

// The length of the word at the front of `text`.  A dot at its end belongs to the sentence.
std::size_t word_length(std::string_view text) {
  std::size_t length = std::ranges::find_if_not(text, is_letter_of_key) - text.begin();
  while (length > 0 && text[length - 1] == '.') --length;
  return length;
}

}  // namespace

std::string value_of(const Environment& environment, std::string_view variable, std::string_view otherwise) {
  const auto at = environment.find(variable);
  return at == environment.end() || at->second.empty() ? std::string(otherwise) : at->second;
}

ConfigResult<> VariableLines::add(const std::string& variable, std::string_view key, std::string_view value) {
  const std::string line = fmt::format("{}={}", key, value);
  const auto keys = parse_properties(line);
  if (!keys) return invalid_config(fmt::format("{}: {}", variable, keys.error().message));
  for (const auto& [name, parsed] : *keys) variable_of_key_[name] = variable;
  text_ += line + "\n\n";  // A backslash at the end of a value would join the next line: the empty one.
  return {};
}

ConfigResult<> VariableLines::add_literal(const std::string& variable, std::string_view key, std::string_view value) {
  return add(variable, key, escape_property_value(value));
}

std::string VariableLines::name_variables(std::string_view message) const {
  std::string named;
  while (!message.empty()) {
    const std::size_t length = word_length(message);
    const std::string_view word = message.substr(0, std::max<std::size_t>(length, 1));
    named += word;
    if (const auto at = variable_of_key_.find(word); at != variable_of_key_.end()) named += " (" + at->second + ")";
    message.remove_prefix(word.size());
  }
  return named;
}

}  // namespace muir::server
