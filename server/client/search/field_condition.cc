#include "server/client/search/field_condition.h"

#include <algorithm>
#include <charconv>
#include <compare>
#include <cstring>
#include <utility>

#include <boost/json/parse.hpp>
#include <fmt/format.h>
#include <re2/re2.h>

#include "server/config/files/config_text.h"
#include "wire/base/java_integer.h"
#include "wire/base/text.h"
#include "wire/codec/utf8.h"

namespace muir::server {
namespace {

std::string_view take_prefix(std::string_view& text, std::size_t size) {
  const std::string_view prefix = text.substr(0, size);
  text.remove_prefix(prefix.size());
  return prefix;
}

void skip_json_space(std::string_view& text) {
  while (!text.empty() && (text[0] == ' ' || text[0] == '\n' || text[0] == '\t' || text[0] == '\r'))
    text.remove_prefix(1);
}

bool take_mark(std::string_view& text, char mark) {
  skip_json_space(text);
  return text.starts_with(mark) && !take_prefix(text, 1).empty();
}

// Removes the next value from `text`, with everything that is nested in it.
std::string_view take_json_value(std::string_view& text) {
  skip_json_space(text);
  std::size_t end = 0;
  for (std::size_t open = 0; end < text.size(); ++end) {
    const char c = text[end];
    const bool closes = c == '}' || c == ']';
    if (open == 0 && (closes || c == ',' || static_cast<unsigned char>(c) <= ' ')) break;
    if (c == '{' || c == '[') ++open;
    if (closes) --open;
    if (c == '"')
      for (++end; end < text.size() && text[end] != '"';) end += text[end] == '\\' ? 2 : 1;
    if (open == 0 && (closes || c == '"')) return take_prefix(text, end + 1);
  }
  return take_prefix(text, end);
}

// Returns the content of a JSON string, which may be in `buffer`, or nothing for another token.
std::optional<std::string_view> string_content(std::string_view token, std::string& buffer) {
  if (token.size() < 2 || token.front() != '"' || token.back() != '"') return std::nullopt;
  if (token.find('\\') == std::string_view::npos) return token.substr(1, token.size() - 2);
  boost::system::error_code error;
  const boost::json::value parsed = boost::json::parse(token, error);
  if (!parsed.is_string()) return std::nullopt;
  return buffer = std::string_view(parsed.get_string());
}

// Integers of 64 bits stay exact.
std::optional<long double> number_in(std::string_view text) {
  if (const auto integer = parse_java_integer<std::int64_t>(text)) return static_cast<long double>(*integer);
  if (const auto integer = parse_java_integer<std::uint64_t>(text)) return static_cast<long double>(*integer);
  return parse_number<double>(text);
}

}  // namespace

ClientResult<FieldCondition> FieldCondition::parse(std::string_view text, bool ignores_case) {
  ClientError malformed = client_error(
      "field must be a path, or a path with one of = != < <= > >= ~ and a value, as in customer.tier=gold; it cannot "
      "have parentheses");
  FieldCondition condition;
  text = trim(text);
  if (text.starts_with("$.") || text.starts_with("$[")) text.remove_prefix(1);
  do {
    if (!condition.read_step(text)) return malformed;
  } while (text.starts_with('.') || text.starts_with('['));
  if (condition.path_.size() > kStepsMax) return client_error(fmt::format("field has more than {} steps", kStepsMax));
  skip_json_space(text);
  if (text.empty()) return condition;
  if (text.starts_with("==")) text.remove_prefix(1);
  constexpr std::string_view kComparisons[] = {"!=", "<=", ">=", "=", "<", ">", "~"};
  const auto* const comparison = std::ranges::find_if(kComparisons, [&](auto one) { return text.starts_with(one); });
  if (comparison == std::end(kComparisons)) return malformed;
  condition.comparison_ = take_prefix(text, comparison->size());
  std::string buffer;
  text = trim(text);
  std::string_view rest = text;
  const auto quoted = string_content(take_json_value(rest), buffer);
  const bool has_operator = text.find_first_of("=<>~\"'") == 0 || contains_text(text, "&&") ||
                            contains_text(text, "||") ||
                            text.find_first_of("=<>~", text.find_first_of(" ,;")) != std::string_view::npos;
  if (quoted ? !rest.empty() : has_operator)
    return client_error(
        "field has a value that looks like another operator: join conditions with `and` or `or`, or put the value in "
        "double quotes, not in single ones");
  condition.is_quoted_ = quoted.has_value();
  condition.value_ = quoted.value_or(text);
  if (ignores_case) condition.value_ = to_lower(condition.value_);
  condition.ignores_case_ = ignores_case;
  if (ignores_case && !wire::is_ascii(condition.value_)) {
    RE2::Options options(RE2::Quiet);
    options.set_literal(true);
    options.set_case_sensitive(false);
    if (auto pattern = std::make_shared<const RE2>(condition.value_, options); pattern->ok())
      condition.value_in_any_case_ = std::move(pattern);
  }
  return condition;
}

bool FieldCondition::read_step(std::string_view& text) {
  take_mark(text, '.');
  const bool has_bracket = take_mark(text, '[');
  if (text.starts_with('"')) {
    std::string buffer;
    const auto name = string_content(take_json_value(text), buffer);
    if (!name) return false;
    path_.emplace_back(*name);
  } else {
    const std::string_view name = take_prefix(text, text.find_first_of(".[]=!<>~: ()&|"));
    if (name.empty()) return false;
    path_.push_back(name == "*" ? std::nullopt : std::optional<std::string>(name));
  }
  return !has_bracket || take_mark(text, ']');
}

// An array has no names and equals no single value, so items.sku can only mean items[*].sku, and tags=red tags[*]=red.
bool FieldCondition::looks_into_array(std::size_t step) const {
  if (step == path_.size()) return has_value() && comparison_ != "~" && (is_quoted_ || !value_.starts_with('['));
  return path_[step] && path_[step]->find_first_not_of("0123456789") != std::string::npos;
}

// Removes one value from `json`, unless it matches.  `is_element` limits the recursion in nested arrays.
bool FieldCondition::search(std::string_view& json, std::size_t step, bool is_element) const {
  skip_json_space(json);
  if (json.starts_with('[') && !is_element && looks_into_array(step)) {
    json.remove_prefix(1);
    do {
      if (search(json, step, true)) return true;
    } while (take_mark(json, ','));
    if (!take_mark(json, ']')) json = {};
    return false;
  }
  if (step == path_.size()) return accepts(take_json_value(json));
  const bool is_object = take_mark(json, '{');
  if (!is_object && !take_mark(json, '[')) {
    take_json_value(json);
    return false;
  }
  const std::optional<std::string>& wanted = path_[step];
  std::string buffer;
  std::size_t index = 0;
  do {
    if (!is_object) buffer = std::to_string(index++);
    const auto name = is_object ? string_content(take_json_value(json), buffer) : std::string_view(buffer);
    if (!name || (is_object && !take_mark(json, ':'))) break;
    if (wanted && *wanted != *name)
      take_json_value(json);
    else if (search(json, step + 1))
      return true;
  } while (take_mark(json, ','));
  if (!take_mark(json, is_object ? '}' : ']')) json = {};
  return false;
}

bool FieldCondition::accepts(std::string_view token) const {
  if (token.empty() || comparison_.empty()) return !token.empty();
  std::string buffer;
  const auto content = string_content(token, buffer);
  std::string_view text = content.value_or(token);
  if (!content && token.find('\\') != std::string_view::npos) text = buffer = without_escapes(token);
  if (ignores_case_) text = buffer = to_lower(text);
  if (comparison_ == "~")
    return value_in_any_case_ ? RE2::PartialMatch(text, *value_in_any_case_) : contains_text(text, value_);
  if (value_in_any_case_ && RE2::FullMatch(text, *value_in_any_case_)) text = value_;
  const bool is_equality = comparison_ == "=" || comparison_ == "!=";
  // The strings "007" and "7" differ.  But decimals and Protobuf's long integers are strings, and have an order.
  const auto number = is_quoted_ || (content && is_equality) ? std::nullopt : number_in(value_);
  std::partial_ordering order = std::partial_ordering::unordered;
  if (number) {
    if (const auto found = number_in(text)) order = *found <=> *number;
  } else if (content || (is_equality && !is_quoted_)) {
    order = text <=> std::string_view(value_);
  }
  if (comparison_ == "!=") return !std::is_eq(order);
  if (std::is_eq(order)) return comparison_.ends_with('=');
  return comparison_.starts_with('<') ? std::is_lt(order) : comparison_.starts_with('>') && std::is_gt(order);
}

ClientResult<FieldExpression> FieldExpression::parse(std::string_view text, bool ignores_case) {
  FieldExpression expression;
  const std::string lower = to_lower(text) + ' ';
  bool follows_bare_value = false;
  for (std::size_t begin = 0, end = 0; end < text.size() || begin == 0;) {
    if (lower.compare(end, 5, " and ") != 0 || begin == 0) expression.alternatives_.emplace_back();
    bool is_in_quotes = false;
    for (end = std::min(begin, text.size()); end < text.size(); end += is_in_quotes && text[end] == '\\' ? 2 : 1) {
      if (text[end] == '"') is_in_quotes = !is_in_quotes;
      if (!is_in_quotes && (lower.compare(end, 5, " and ") == 0 || lower.compare(end, 4, " or ") == 0)) break;
    }
    auto condition = FieldCondition::parse(text.substr(std::min(begin, text.size()), end - begin), ignores_case);
    if (!condition) return condition.error();
    if (std::exchange(follows_bare_value, condition->has_bare_value()) && !condition->has_value())
      return client_error(
          R"(field is ambiguous: write a=1 or a=2, or title="War and Peace"; a path without a value goes first)");
    expression.alternatives_.back().push_back(std::move(*condition));
    begin = std::min(lower.find(' ', end + 1), lower.size());
  }
  return expression;
}

bool FieldExpression::matches(std::string_view json) const {
  return std::ranges::any_of(alternatives_, [json](const auto& all) {
    return std::ranges::all_of(all, [json](const FieldCondition& one) { return one.matches(json); });
  });
}

bool FieldExpression::has_only_comparisons() const {
  return std::ranges::all_of(alternatives_,
                             [](const auto& all) { return std::ranges::all_of(all, &FieldCondition::has_value); });
}

std::string without_escapes(std::string_view text) {
  const auto take_code = [&text](std::uint32_t& code) {
    return text.size() >= 6 && text.starts_with("\\u") &&
           std::from_chars(&text[2], &text[5] + 1, code, 16).ptr == &text[5] + 1 && !take_prefix(text, 6).empty();
  };
  std::string out;
  for (out = take_prefix(text, text.find('\\')); text.size() > 1; out += take_prefix(text, text.find('\\'))) {
    if (std::uint32_t code = 0, low = 0; take_code(code)) {
      if (code >> 10 == 0x36 && take_code(low))
        code = 0x10000 + ((code & 0x3ff) << 10) + (low & 0x3ff);  // A surrogate pair.
      append_utf8(out, code);
    } else {
      const std::string_view escape = take_prefix(text, 2);
      const std::size_t known = std::string_view("bfnrt/\\\"").find(escape[1]);
      out += known == std::string_view::npos ? escape : std::string_view("\b\f\n\r\t/\\\"").substr(known, 1);
    }
  }
  return out.append(text);
}

bool contains_text(std::string_view text, std::string_view part) {
  return part.empty() || (!text.empty() && ::memmem(text.data(), text.size(), part.data(), part.size()) != nullptr);
}

}  // namespace muir::server
