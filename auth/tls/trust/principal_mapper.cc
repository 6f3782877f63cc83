#include "auth/tls/trust/principal_mapper.h"

#include <algorithm>

#include <fmt/format.h>
#include <re2/re2.h>

#include "wire/base/text.h"

namespace muir::auth {

TlsResult<PrincipalMapper::Rule> PrincipalMapper::parse_rule(std::string_view text) {
  static const re2::RE2 kRule(R"(DEFAULT|RULE:((?:\\.|[^\\/])*)/((?:\\.|[^\\/])*)/([LU]?))");
  std::string pattern, replacement, letters;
  if (!re2::RE2::FullMatch(re2::StringPiece(text.data(), text.size()), kRule, &pattern, &replacement, &letters))
    return TlsError{fmt::format("Invalid rule: `{}`", text)};
  Rule rule;
  if (text == "DEFAULT") return rule;
  rule.pattern = std::make_shared<const re2::RE2>(pattern, re2::RE2::Quiet);
  if (!rule.pattern->ok())
    return TlsError{fmt::format("Invalid rule: `{}`: the pattern is not supported: {}", text, rule.pattern->error())};
  rule.replacement = replacement;
  if (letters == "L") rule.letters = Case::lower;
  if (letters == "U") rule.letters = Case::upper;
  return rule;
}

// A comma ends a rule where no shorter reading is possible: the pattern of a rule has commas of its own.
TlsResult<PrincipalMapper> PrincipalMapper::parse(std::string_view rules) {
  static const re2::RE2 kNext(R"(\s*(DEFAULT|RULE:(?:\\.|[^\\/])*/(?:\\.|[^\\/])*/[LU]?.*?|.*?)\s*(?:,\s*|$))");
  rules = trim(rules);
  PrincipalMapper mapper;
  re2::StringPiece left(rules.data(), rules.size());
  re2::StringPiece text;
  do {
    if (!re2::RE2::Consume(&left, kNext, &text))
      return TlsError{fmt::format("Invalid rule: `{}`", std::string_view(left.data(), left.size()))};
    if (text.empty()) continue;
    auto rule = parse_rule({text.data(), text.size()});
    if (!rule) return rule.error();
    mapper.rules_.push_back(std::move(*rule));
  } while (!left.empty());
  return mapper;
}

std::optional<std::string> PrincipalMapper::user_of(const std::string& distinguished_name) const {
  for (const Rule& rule : rules_) {
    if (rule.pattern == nullptr) return distinguished_name;
    if (re2::RE2::FullMatch(distinguished_name, *rule.pattern))
      return in_case(replace_matches(distinguished_name, *rule.pattern, rule.replacement, Occurrences::all),
                     rule.letters);
  }
  return std::nullopt;
}

}  // namespace muir::auth
