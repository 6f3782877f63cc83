#include <algorithm>
#include <cctype>
#include <utility>

#include <boost/json/parse.hpp>
#include <fmt/format.h>
#include <re2/re2.h>

#include "auth/claims/claim_query.h"
#include "auth/claims/claim_values.h"

namespace muir::auth {
namespace {

namespace json = boost::json;
using Operator = ClaimFilter::Operator;
using StepKind = ClaimPath::Step::Kind;

struct OperatorName {
  std::string_view name;
  Operator op;
  bool is_negated = false;
};
constexpr OperatorName kOperatorNames[] = {
    {"==", Operator::equal},
    {"!=", Operator::equal, true},
    {"===", Operator::strictly_equal},
    {"!==", Operator::strictly_equal, true},
    {"<", Operator::less},
    {"<=", Operator::less_or_equal},
    {">", Operator::greater},
    {">=", Operator::greater_or_equal},
    {"=~", Operator::matches},
    {"in", Operator::in},
    {"nin", Operator::in, true},
    {"contains", Operator::contains},
    {"subsetof", Operator::subset_of},
    {"anyof", Operator::any_of},
    {"noneof", Operator::none_of},
    {"size", Operator::size},
    {"empty", Operator::empty},
};

bool is_one_of(char c, std::string_view set) { return set.find(c) != std::string_view::npos; }
bool is_query_letter(char c) { return std::isalpha(static_cast<unsigned char>(c)) != 0; }
bool is_operator_sign(char c) { return is_one_of(c, "<>=!~"); }
bool is_word_char(char c) { return is_query_letter(c) || is_one_of(c, "0123456789.-"); }
bool is_name_char(char c) {
  return static_cast<unsigned char>(c) > ' ' && !is_operator_sign(c) && !is_one_of(c, ".[]()&|,'\"*\\");
}

ClaimFilter negated(ClaimFilter filter) {
  ClaimFilter negation{Operator::negation};
  negation.parts.push_back(std::move(filter));
  return negation;
}

// Returns whether RE2 and Java would both accept a part of the pattern, with different meanings.
bool is_ambiguous_pattern(std::string_view pattern) {
  bool is_in_class = false;
  for (std::size_t i = 0; i < pattern.size(); ++i) {
    const std::string_view rest = pattern.substr(i);
    if (rest.starts_with("\\v") || rest.starts_with("(?U")) return true;
    if (is_in_class && (rest.starts_with('[') || rest.starts_with("&&"))) return true;
    if (rest[0] == '\\') ++i;
    if (is_one_of(rest[0], "[]")) is_in_class = rest[0] == '[';
  }
  return false;
}

// Parses by recursive descent.  The first failure drops the rest of the text, which ends every loop.
class QueryParser {
 public:
  explicit QueryParser(std::string_view text) : size_(text.size()), rest_(text) {
    if (size_ > kClaimQueryBytesMax) fail(fmt::format("the text is longer than {} bytes", kClaimQueryBytesMax));
  }

  template <class T>
  BasicResult<T, std::string> finish(T parsed) {
    if (!rest_.empty()) fail("expected the end of the text");
    if (!problem_.empty()) return problem_;
    return parsed;
  }

  ClaimFilter filter() {
    ClaimFilter any{Operator::any};
    do {
      ClaimFilter all{Operator::all};
      do all.parts.push_back(term());
      while (take_token("&&"));
      any.parts.push_back(std::move(all));
    } while (take_token("||"));
    return any;
  }

  ClaimQuery query() {
    ClaimQuery parsed;
    parsed.concatenates = take("$.concat(");
    if (parsed.concatenates) {
      do parsed.operands.push_back(argument());
      while (take_token(","));
      expect(")");
    } else {
      const bool has_root = take("$") || take("@");
      parsed.operands.push_back({path(!has_root), nullptr});
    }
    return parsed;
  }

 private:
  void fail(std::string_view why) {
    if (problem_.empty()) problem_ = fmt::format("at character {}: {}", size_ - rest_.size() + 1, why);
    rest_ = {};
  }

  bool is_at(std::string_view set) const { return !rest_.empty() && is_one_of(rest_[0], set); }

  bool take(std::string_view text) {
    if (!rest_.starts_with(text)) return false;
    rest_.remove_prefix(text.size());
    return true;
  }

  std::string_view take_while(bool (*fits)(char)) {
    const std::string_view taken(rest_.begin(), std::ranges::find_if_not(rest_, fits));
    rest_.remove_prefix(taken.size());
    return taken;
  }

  void skip_blanks() {
    take_while([](char c) { return c == ' '; });
  }

  bool take_token(std::string_view text) {
    skip_blanks();
    return take(text);
  }

  void expect(std::string_view text) {
    if (!take_token(text)) fail(fmt::format("expected {}", text));
  }

  // Returns the text between the next character and its next unescaped occurrence.
  std::string_view enclosed() {
    for (std::size_t i = 1; i < rest_.size(); i += rest_[i] == '\\' ? 2 : 1)
      if (rest_[i] == rest_[0]) return std::exchange(rest_, rest_.substr(i + 1)).substr(1, i - 1);
    fail("the string or pattern is not closed");
    return {};
  }

  json::value scalar() {
    skip_blanks();
    if (is_at("'\"")) {
      const auto text = unescape_claim(enclosed());
      if (!text) fail("the string has an invalid \\u escape");
      return json::string(text.value_or(""));
    }
    boost::system::error_code error;
    json::value value = json::parse(take_while(is_word_char), error);
    if (error) fail("expected a path with @, a quoted string, a number, true, false or null");
    return value;
  }

  ClaimOperand operand() {
    if (take_token("@")) {
      ClaimOperand parsed{path(false), nullptr};
      if (is_at("&|")) fail("expected a blank after the path");
      return parsed;
    }
    if (!take("[")) return {std::nullopt, scalar()};
    json::array list;
    if (!take_token("]")) {
      do list.push_back(scalar());
      while (take_token(","));
      expect("]");
    }
    return {std::nullopt, std::move(list)};
  }

  ClaimOperand argument() {
    if (take_token("$")) return {path(false), nullptr};
    if (!is_at("\"")) fail("expected a path with $, or a string in double quotes");
    return {std::nullopt, scalar()};
  }

  // Reads what stands between square brackets.
  ClaimPath::Step subscript() {
    if (take_token("*")) return {StepKind::wildcard};
    if (take("?")) {
      expect("(");
      auto condition = std::make_shared<const ClaimFilter>(filter());
      expect(")");
      return {.kind = StepKind::filter, .filter = std::move(condition)};
    }
    const json::value key = is_at("'\"-0123456789") ? scalar() : json::value();
    if (key.is_int64()) return {.kind = StepKind::index, .index = key.get_int64()};
    if (!key.is_string()) fail("expected a quoted name, an index, * or ?(");
    return {StepKind::name, claim_text(key)};
  }

  ClaimPath::Step step() {
    if (take("*")) return {StepKind::wildcard};
    if (take("[")) {
      ClaimPath::Step parsed = subscript();
      if (is_at(",:")) fail("unions and slices are not supported");
      expect("]");
      return parsed;
    }
    const std::string_view name = take_while(is_name_char);
    if (name.empty()) fail(is_at(".") ? "the deep scan .. is not supported" : "expected a name");
    if (is_at("(")) fail("functions other than length() and $.concat() are not supported");
    return {StepKind::name, std::string(name)};
  }

  ClaimPath path(bool begins_with_step) {
    ClaimPath parsed;
    while (std::exchange(begins_with_step, false) || take(".") || is_at("[")) {
      parsed.takes_length = take("length()");
      if (parsed.takes_length) break;
      const StepKind kind = parsed.steps.emplace_back(step()).kind;
      if (kind == StepKind::index && parsed.selects_many) fail("an index after * or a filter is not supported");
      if (kind == StepKind::wildcard || kind == StepKind::filter) parsed.selects_many = true;
    }
    if (parsed.takes_length && parsed.selects_many) fail("length() after * or a filter is not supported");
    return parsed;
  }

  std::shared_ptr<const re2::RE2> pattern() {
    constexpr std::int64_t kPatternMemoryMax = 1 << 20;
    skip_blanks();
    if (!is_at("/")) fail("expected a regular expression between slashes");
    if (++patterns_ > kClaimQueryPatternsMax) fail(fmt::format("more than {} patterns", kClaimQueryPatternsMax));
    const std::string_view text = enclosed();
    const std::string_view flags = take_while(is_query_letter);
    if (flags.find_first_not_of("ims") != std::string_view::npos) fail("flags other than i, m and s are not supported");
    if (is_ambiguous_pattern(text)) fail("\\v, (?U), and [ or && in a character class are not supported");
    re2::RE2::Options options(re2::RE2::Quiet);
    options.set_max_mem(kPatternMemoryMax);
    auto compiled = std::make_shared<const re2::RE2>(
        flags.empty() ? std::string(text) : fmt::format("(?{}){}", flags, text), options);
    if (!compiled->ok()) fail("RE2 rejects the regular expression: " + compiled->error());
    return compiled;
  }

  // For Jayway other paths exist even if they select nothing.
  ClaimFilter existence(ClaimOperand of) {
    const auto& tested = of.path;
    if (!tested || tested->selects_many || tested->takes_length || tested->steps.empty() ||
        tested->steps.back().kind != StepKind::name)
      fail("expected an operator, such as `== 'text'` or `empty false`");
    return {.op = Operator::exists, .left = std::move(of)};
  }

  // Jayway compares the Java classes of the elements, and a list on the left as text.
  void check_equality(const ClaimFilter& equality) {
    const json::array* const list = equality.right.literal.if_array();
    if (equality.left.literal.is_array() || (list != nullptr && !std::ranges::all_of(*list, &json::value::is_string)))
      fail("a list in an equality must stand on the right, and contain only strings");
  }

  ClaimFilter comparison() {
    ClaimOperand left = operand();
    skip_blanks();
    std::string name(take_while(is_operator_sign));
    if (name.empty()) name = take_while(is_query_letter);
    if (name.empty()) return existence(std::move(left));
    for (char& c : name) c = static_cast<char>(std::tolower(static_cast<unsigned char>(c)));
    const auto* const known = std::ranges::find(kOperatorNames, std::string_view(name), &OperatorName::name);
    if (known == std::end(kOperatorNames)) {
      fail(fmt::format("the operator {} is not supported", name));
      return {};
    }
    ClaimFilter parsed{.op = known->op, .left = std::move(left)};
    if (parsed.op == Operator::matches)
      parsed.pattern = pattern();
    else
      parsed.right = operand();
    if (parsed.op == Operator::equal || parsed.op == Operator::strictly_equal) check_equality(parsed);
    if (known->is_negated) return negated(std::move(parsed));
    return parsed;
  }

  ClaimFilter term() {
    if (++depth_ > kClaimQueryDepthMax) fail(fmt::format("nested more than {} times", kClaimQueryDepthMax));
    ClaimFilter parsed;
    if (take_token("!")) {
      skip_blanks();
      // Jayway would drop the ! of `!@.a == 1`.
      parsed = negated(is_at("@") ? existence(operand()) : term());
    } else if (take("(")) {
      parsed = filter();
      expect(")");
    } else {
      parsed = comparison();
    }
    --depth_;
    return parsed;
  }

  const std::size_t size_;
  std::string_view rest_;
  std::string problem_;
  int depth_ = 0;
  std::size_t patterns_ = 0;
};

}  // namespace

BasicResult<ClaimFilter, std::string> parse_claim_filter(std::string_view text) {
  QueryParser parser(text);
  return parser.finish(parser.filter());
}

BasicResult<ClaimQuery, std::string> parse_claim_query(std::string_view text) {
  QueryParser parser(text);
  return parser.finish(parser.query());
}

}  // namespace muir::auth
