#include "server/tenancy/tenant/name_pattern.h"

#include <algorithm>

#include <fmt/format.h>
#include <re2/re2.h>

namespace muir::server {
namespace {

// The beginning of the client's name is not the beginning of the stored name, so these two anchors become optional.
constexpr std::string_view kCaret = "^";
constexpr std::string_view kTextBegin = "\\A";
constexpr std::string_view kOptionalCaret = "(?:^|)";
constexpr std::string_view kOptionalTextBegin = "(?:\\A|)";

// Limits the work for one pattern.  The broker compiles it again, with its own limit.
constexpr std::int64_t kProgramBytesMax = 1 << 20;

bool is_valid(std::string_view pattern) {
  RE2::Options options(RE2::Quiet);
  options.set_max_mem(kProgramBytesMax);
  return RE2({pattern.data(), pattern.size()}, options).ok();
}

// Returns the size of the character class at the beginning of `rest`.
std::size_t class_size(std::string_view rest) {
  std::size_t at = rest.starts_with("[^") ? 2 : 1;
  for (bool is_first = true; at < rest.size() && (rest[at] != ']' || is_first); is_first = false) {
    const std::size_t name_end = rest.substr(at).starts_with("[:") ? rest.find(":]", at + 2) : std::string_view::npos;
    if (name_end != std::string_view::npos) {
      at = name_end + 2;
    } else {
      at += rest[at] == '\\' ? 2 : 1;
    }
  }
  return at + 1;
}

// Returns the element at the beginning of a valid pattern.  A caret in a class, an escape or a quotation is no anchor.
std::string_view first_element(std::string_view rest) {
  const auto until = [rest](std::string_view end) { return std::min(rest.find(end, 2), rest.size()) + end.size(); };
  if (rest.starts_with("\\Q")) return rest.substr(0, until("\\E"));
  if (rest.starts_with("\\p{") || rest.starts_with("\\P{")) return rest.substr(0, until("}"));
  if (rest.starts_with('[')) return rest.substr(0, class_size(rest));
  return rest.substr(0, rest.starts_with('\\') ? 2 : 1);
}

// Also closes a quotation at the end, which would otherwise include the closing parenthesis.
std::string with_optional_anchors(std::string_view pattern) {
  std::string result;
  while (!pattern.empty()) {
    const std::string_view element = first_element(pattern);
    pattern.remove_prefix(element.size());
    if (element == kCaret || element == kTextBegin) {
      result += element == kCaret ? kOptionalCaret : kOptionalTextBegin;
      continue;
    }
    result += element;
    if (element.starts_with("\\Q") && !element.substr(2).ends_with("\\E")) result += "\\E";
  }
  return result;
}

}  // namespace

std::string to_stored_pattern(std::string_view prefix, std::string_view pattern) {
  std::string unclosed = fmt::format("{}(?:", prefix);
  // The pattern is checked alone, because one like `.*)|(.*` would be valid between the parentheses, and escape them.
  if (!is_valid(pattern)) return unclosed;
  // The result is checked too, so that the isolation does not depend on first_element() agreeing with RE2.
  const std::string inner = with_optional_anchors(pattern);
  if (inner != pattern && !is_valid(inner)) return unclosed;
  return fmt::format("{}{})", unclosed, inner);
}

std::string to_client_pattern(std::string_view prefix, std::string_view stored) {
  const std::string beginning = fmt::format("{}(?:", prefix);
  if (!stored.starts_with(beginning) || !stored.ends_with(')')) return {};
  std::string_view rest = stored.substr(beginning.size(), stored.size() - beginning.size() - 1);
  std::string pattern;
  while (!rest.empty()) {
    std::string_view element = first_element(rest);
    std::size_t size = element.size();
    if (rest.starts_with(kOptionalCaret)) {
      element = kCaret;
      size = kOptionalCaret.size();
    } else if (rest.starts_with(kOptionalTextBegin)) {
      element = kTextBegin;
      size = kOptionalTextBegin.size();
    }
    pattern += element;
    rest.remove_prefix(size);
  }
  return pattern;
}

}  // namespace muir::server
