#include "server/schemas/json_pattern.h"

#include <algorithm>

#include <re2/re2.h>

namespace muir::server {

namespace {

constexpr std::string_view kJavaScriptSpaces = R"(\p{Z}\v\x{feff}\s)";

// Rewrites a pattern for RE2.
class PatternTranslation {
 public:
  explicit PatternTranslation(std::string_view pattern) : rest_(pattern) {
    while (!rest_.empty()) {
      const std::string& part = parts.emplace_back(rest_.starts_with('[') ? take_class() : take_part(false));
      const bool is_class = part.starts_with('[') || part.starts_with("\\p") || part.starts_with("\\P");
      text += part;
      skeleton += is_class ? "x" : part;
    }
  }

  std::string text;
  std::string skeleton;            // The same with one letter for each class of letters.
  std::vector<std::string> parts;  // Each is a class, an escape, a count or a letter.
  bool is_exact = true;            // False if RE2 would give it another meaning.

 private:
  template <class... Captures>
  bool take(const RE2& form, Captures... captures) {
    re2::StringPiece input(rest_.data(), rest_.size());
    if (!RE2::Consume(&input, form, captures...)) return false;
    rest_ = {input.data(), input.size()};
    return true;
  }

  std::string take_class() {
    static const RE2 start(R"((\[\^?))"), named(R"((\[:\^?[a-z]+:\]))");
    std::string out, part;
    take(start, &out);
    // In the other dialects a first bracket is a member of the class, so another one closes it.
    if (rest_.starts_with(']') && rest_.find(']', 1) >= rest_.find('[')) {
      rest_.remove_prefix(1);
      return out == "[" ? R"([^\x00-\x{10ffff}])" : R"([\x00-\x{10ffff}])";
    }
    for (bool is_first = true, is_closed = false; !is_closed && !rest_.empty(); is_first = false) {
      is_exact &= !rest_.starts_with("&&");  // An intersection in Java.
      is_closed = !is_first && rest_.starts_with(']');
      out += take(named, &part) ? part : take_part(true);
    }
    return out;
  }

  std::string take_part(bool is_in_class) {
    static const RE2 pair(R"((?i)\\u(d[89ab][0-9a-f]{2})\\u(d[c-f][0-9a-f]{2}))"), code(R"(\\u([0-9a-fA-F]{4}))"),
        long_code(R"(\\u\{([0-9a-fA-F]{1,6})\})"), control(R"(\\c([A-Za-z]))"), named_group(R"(\(\?<\w+>)"),
        property(R"((\\[pP]\{)(?:Script=|sc=|General_Category=|gc=)?(\w+\}))"),
        other(R"((?s)(\{\d+(?:,\d*)?\}|\\x[0-9a-fA-F]{2}|\\x\{\w+\}|\\?.))");
    unsigned high = 0, low = 0;
    std::string part, name;
    if (!rest_.starts_with('\\') && !rest_.starts_with('(') && take(other, &part)) return part;
    if (take(pair, RE2::Hex(&high), RE2::Hex(&low)))
      return fmt::format("\\x{{{:x}}}", 0x10000 + ((high & 0x3ff) << 10) + (low & 0x3ff));
    if (take(code, RE2::Hex(&low)) || take(long_code, RE2::Hex(&low))) {
      is_exact &= low < 0xd800 || low > 0xdfff;  // Half of a letter in UTF-16.
      return fmt::format("\\x{{{:x}}}", low);
    }
    if (take(control, &part)) return fmt::format("\\x{{{:x}}}", part.front() & 0x1f);
    if (take(property, &part, &name)) return part + name;
    if (!is_in_class && take(named_group)) return "(?:";
    if (!take(other, &part)) part = std::exchange(rest_, {});  // It is not UTF-8.
    if (part == "\\s") return is_in_class ? std::string(kJavaScriptSpaces) : fmt::format("[{}]", kJavaScriptSpaces);
    if (part == "\\S" && !is_in_class) return fmt::format("[^{}]", kJavaScriptSpaces);
    return part;
  }

  std::string_view rest_;
};

std::shared_ptr<const RE2> compile_pattern(const std::string& text, std::size_t memory_bytes) {
  RE2::Options options(RE2::Quiet);
  options.set_never_capture(true);
  options.set_max_mem(static_cast<std::int64_t>(memory_bytes));
  return std::make_shared<const RE2>(text, options);
}

}  // namespace

std::size_t count_letters(std::string_view text) {
  return static_cast<std::size_t>(std::ranges::count_if(text, [](char c) { return (c & 0xc0) != 0x80; }));
}

JsonPattern::JsonPattern(std::string_view source, bool may_be_large) : text(source) {
  constexpr std::size_t kTextBytesMax = 4000, kWidthMax = 10'000, kInstructionsPerClass = 8;
  if (text.size() > kTextBytesMax) return;
  PatternTranslation translated(text);
  // RE2 would repeat the class of ^[a-z]{1,2000}$ as often as the count says.
  static const RE2 count(R"(\{(\d{1,9})(,?)(\d{0,9})\})");
  const std::vector<std::string>& parts = translated.parts;
  std::string comma, most;
  if (parts.size() == 4 && parts[0] == "^" && parts[3] == "$" &&
      RE2::FullMatch(parts[2], count, &letters_min_, &comma, &most)) {
    letters_max_ = comma.empty() ? letters_min_ : most.empty() ? SIZE_MAX : std::stoul(most);
    translated.text = fmt::format("^{}*$", parts[1]);
    translated.skeleton = "^x*$";
  }
  auto compiled = compile_pattern(translated.text, memory_bytes);
  const RE2::ErrorCode code = compiled->error_code();
  if (code == RE2::ErrorMissingBracket || code == RE2::ErrorMissingParen || code == RE2::ErrorUnexpectedParen ||
      code == RE2::ErrorRepeatArgument)
    error = compiled->error();
  const auto skeleton = compile_pattern(translated.skeleton, kUsualBytes);
  width_ = skeleton->ok() ? kInstructionsPerClass * static_cast<std::size_t>(skeleton->ProgramSize()) : SIZE_MAX;
  if (code == RE2::ErrorPatternTooLarge && may_be_large && width_ <= kWidthMax) {
    memory_bytes = kLargeBytes;
    compiled = compile_pattern(translated.text, memory_bytes);
  }
  if (!compiled->ok() || !translated.is_exact) return;
  width_ = std::min(width_, static_cast<std::size_t>(compiled->ProgramSize()));
  compiled_ = std::move(compiled);
}

// RE2 cannot be interrupted, so this is its worst case.
std::size_t JsonPattern::steps_for(std::size_t subject_bytes) const {
  constexpr std::size_t kInstructionsPerStep = 64;
  return 1 + (compiled_ ? subject_bytes * width_ / kInstructionsPerStep : 0);
}

std::optional<bool> JsonPattern::matches(std::string_view subject, StepBudget& budget) const {
  budget.spend(steps_for(subject.size()));
  if (!compiled_) return std::nullopt;
  if (letters_min_ > 0 || letters_max_ < subject.size()) {
    if (const std::size_t letters = count_letters(subject); letters < letters_min_ || letters > letters_max_)
      return false;
  }
  return RE2::PartialMatch(subject, *compiled_);
}

}  // namespace muir::server
