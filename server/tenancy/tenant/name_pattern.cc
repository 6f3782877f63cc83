#include "server/tenancy/tenant/name_pattern.h"

#include <algorithm>
#include <charconv>
#include <vector>

#include <fmt/format.h>
#include <re2/re2.h>

namespace muir::server {
namespace {

// The beginning of the client's name is not the beginning of the stored name, so these two anchors become optional.
constexpr std::string_view kCaret = "^";
constexpr std::string_view kTextBegin = "\\A";
constexpr std::string_view kOptionalCaret = "(?:^|)";
constexpr std::string_view kOptionalTextBegin = "(?:\\A|)";

// Limits of parse_cost() and expanded_size().
constexpr std::size_t kParseCostMax = 20'000;
constexpr std::size_t kExpandedSizeMax = 100'000;

// Checks only the syntax.  Compiling can take seconds, so it gets too little memory to finish a large pattern.
bool is_valid(std::string_view pattern) {
  constexpr std::int64_t kProgramBytesMax = 4 << 10;
  RE2::Options options(RE2::Quiet);
  options.set_max_mem(kProgramBytesMax);
  const RE2 compiled({pattern.data(), pattern.size()}, options);
  return compiled.ok() || compiled.error_code() == RE2::ErrorPatternTooLarge;
}

// Returns the larger number of a repetition such as `{2,10}` at the beginning of `rest`, or else 0.
std::size_t repetitions_at(std::string_view rest) {
  if (!rest.starts_with('{')) return 0;
  std::uint16_t least = 0, most = 0;
  const char* const end = rest.data() + rest.size();
  const char* const after = std::from_chars(rest.data() + 1, end, least).ptr;
  if (after != end && *after == ',') std::from_chars(after + 1, end, most);
  return std::max(least, most);
}

// Estimates the microseconds that RE2 works on any text before its limit of memory applies.  It writes out each
// repetition, Unicode class and range: 32 kB of them take seconds and 500 MB.
std::size_t parse_cost(std::string_view rest) {
  constexpr std::size_t kUnicodeClass = 200, kNamedClass = 20, kRangeEnd = 10;
  std::size_t cost = 0;
  for (; !rest.empty(); rest.remove_prefix(1)) {
    cost += repetitions_at(rest);
    if (rest.starts_with("\\p") || rest.starts_with("\\P")) cost += kUnicodeClass;
    if (rest.starts_with("[:")) cost += kNamedClass;
    if (rest.starts_with("\\x") || static_cast<unsigned char>(rest.front()) > 0x7f) cost += kRangeEnd;
  }
  return cost;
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

// Returns the size of flags such as `(?i)` or of an empty quotation at the beginning of `rest`, or else 0.  A
// repetition after them applies to the element before them.
std::size_t size_without_element(std::string_view rest) {
  if (rest.starts_with("\\Q\\E")) return 4;
  const std::size_t end = rest.starts_with("(?") ? rest.find_first_not_of("imsU-", 2) : rest.size();
  return end < rest.size() && rest[end] == ')' ? end + 1 : 0;
}

// Estimates the elements of a valid pattern with its repetitions written out.  The cluster behind a proxy may have no
// limit of its own.  Stops counting above kExpandedSizeMax.
std::size_t expanded_size(std::string_view rest) {
  std::vector<std::size_t> before_groups;
  std::size_t size = 0, of_last = 0;
  while (!rest.empty() && size <= kExpandedSizeMax) {
    if (const std::size_t skipped = size_without_element(rest)) {
      rest.remove_prefix(skipped);
      continue;
    }
    const std::string_view element = first_element(rest);
    if (const std::size_t count = repetitions_at(rest)) {
      size += of_last * (count - 1);
      of_last *= count;
    } else if (element == "(") {
      before_groups.push_back(size);
    } else if (element == ")" && !before_groups.empty()) {
      of_last = size - before_groups.back();
      before_groups.pop_back();
    } else {
      size += element.starts_with("\\Q") ? element.size() : 1;
      const bool may_be_operator = element.find_first_not_of("?*+{,}0123456789") == std::string_view::npos;
      of_last = may_be_operator ? std::max<std::size_t>(of_last, 1) : 1;
    }
    rest.remove_prefix(element.size());
  }
  return size;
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
  if (parse_cost(pattern) > kParseCostMax) return unclosed.append(kPatternTooCostly);
  // The pattern is checked alone, because one like `.*)|(.*` would be valid between the parentheses, and escape them.
  if (!is_valid(pattern)) return unclosed;
  if (expanded_size(pattern) > kExpandedSizeMax) return unclosed.append(kPatternTooCostly);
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
