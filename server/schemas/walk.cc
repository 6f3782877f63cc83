#include "server/schemas/walk.h"

#include <algorithm>

#include "wire/codec/utf8.h"

namespace muir::server {

std::string schema_message(fmt::string_view format, fmt::format_args arguments) {
  constexpr std::size_t kMessageBytesMax = 600;
  return wire::replace_invalid_utf8(fmt::vformat(format, arguments).substr(0, kMessageBytesMax));
}

bool is_identifier(std::string_view name) {
  const auto is_letter = [](char c) { return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || c == '_'; };
  return !name.empty() && is_letter(name.front()) &&
         std::ranges::all_of(name, [&](char c) { return is_letter(c) || (c >= '0' && c <= '9'); });
}

std::string FieldPath::describe(std::string_view what) const {
  std::string text;
  for (const FieldPath* at = this; at != nullptr && text.size() < kSchemaNameBytesMax; at = at->parent)
    if (!at->name.empty())
      text = fmt::format("{}{}{}", at->name.substr(0, kSchemaNameBytesMax), text.empty() ? ": " : ".", text);
  return wire::replace_invalid_utf8(text).append(what);
}

}  // namespace muir::server
