#include "server/coordinator/consumer_group/topic_regex.h"

#include <string>

#include <re2/re2.h>

namespace muir::server::consumer {
namespace {

RE2::Options options() {
  // Enough for the longest pattern that only lists names.
  constexpr std::int64_t kMemoryBytesMax = 512 << 10;
  RE2::Options options(RE2::Quiet);
  options.set_max_mem(kMemoryBytesMax);
  options.set_never_capture(true);
  return options;
}

}  // namespace

TopicRegex::TopicRegex(std::string_view pattern) : compiled_(std::make_unique<RE2>(std::string(pattern), options())) {}

TopicRegex::~TopicRegex() = default;

std::optional<std::string_view> TopicRegex::error() const {
  switch (compiled_->error_code()) {
    case RE2::NoError:
      return std::nullopt;
    case RE2::ErrorBadEscape:
      return "invalid escape sequence";
    case RE2::ErrorBadCharClass:
    case RE2::ErrorBadCharRange:
      return "invalid character class range";
    case RE2::ErrorMissingBracket:
      return "missing closing ]";
    case RE2::ErrorMissingParen:
      return "missing closing )";
    case RE2::ErrorUnexpectedParen:
      return "unexpected )";
    case RE2::ErrorTrailingBackslash:
      return "trailing backslash at end of expression";
    case RE2::ErrorRepeatArgument:
      return "missing argument to repetition operator";
    case RE2::ErrorRepeatSize:
      return "invalid repeat count";
    case RE2::ErrorRepeatOp:
      return "invalid nested repetition operator";
    case RE2::ErrorBadNamedCapture:
      return "invalid named capture";
    case RE2::ErrorPatternTooLarge:
      return "expression too large";
    default:
      return "invalid or unsupported Perl syntax";
  }
}

bool TopicRegex::matches(std::string_view topic) const {
  return RE2::FullMatch(re2::StringPiece(topic.data(), topic.size()), *compiled_);
}

}  // namespace muir::server::consumer
