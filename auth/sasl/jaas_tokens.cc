#include "auth/sasl/jaas_tokens.h"

#include <algorithm>

#include "wire/base/text.h"

namespace muir::auth {
namespace {

constexpr std::string_view kLineEnds = "\r\n";

bool is_blank(char c) { return static_cast<unsigned char>(c) <= ' '; }
bool is_octal(char c) { return c >= '0' && c <= '7'; }

char unescape(char letter) {
  constexpr std::string_view kLetters = "abfnrtv", kMeanings = "\a\b\f\n\r\t\v";
  const auto at = kLetters.find(letter);
  return at == std::string_view::npos ? letter : kMeanings[at];
}

}  // namespace

std::optional<JaasToken> JaasTokens::next() {
  skip_blanks();
  if (rest_.empty()) return std::nullopt;
  if (rest_.front() == '"' || rest_.front() == '\'') return JaasToken{take_quoted(), true};
  if (signs_.find(rest_.front()) != std::string_view::npos) return JaasToken{std::string(1, take()), false};
  return JaasToken{take_word(), false};
}

int JaasTokens::line() const {
  const std::string_view read = text_.substr(0, text_.size() - rest_.size());
  return 1 + static_cast<int>(std::ranges::count(read, '\n'));
}

// A single / in the last line belongs to its word: there Java would take the rest of the text, with its semicolon, for
// a comment, and refuse it.
bool JaasTokens::begins_comment() const {
  if (!rest_.starts_with('/')) return false;
  return rest_.starts_with("//") || rest_.starts_with("/*") || rest_.find_first_of(kLineEnds) != std::string_view::npos;
}

void JaasTokens::skip_blanks() {
  for (;;) {
    while (!rest_.empty() && is_blank(rest_.front())) rest_.remove_prefix(1);
    if (!begins_comment()) return;
    const bool is_block = rest_.starts_with("/*");
    const auto end = is_block ? rest_.find("*/", 2) : rest_.find_first_of(kLineEnds);
    rest_.remove_prefix(end == std::string_view::npos ? rest_.size() : end + (is_block ? 2 : 0));
  }
}

std::string JaasTokens::take_word() {
  std::string word;
  while (!rest_.empty() && !is_blank(rest_.front()) && rest_.front() != '"' && rest_.front() != '\'' &&
         signs_.find(rest_.front()) == std::string_view::npos && !begins_comment())
    word += take();
  return word;
}

std::string JaasTokens::take_quoted() {
  const char quote = take();
  std::string text;
  while (!rest_.empty() && kLineEnds.find(rest_.front()) == std::string_view::npos) {
    const char letter = take();
    if (letter == quote) return text;
    if (letter != '\\' || rest_.empty()) {
      text += letter;
      continue;
    }
    const char escaped = take();
    if (!is_octal(escaped)) {
      text += unescape(escaped);
      continue;
    }
    unsigned code_point = static_cast<unsigned>(escaped - '0');
    const int more = escaped <= '3' ? 2 : 1;
    for (int i = 0; i < more && !rest_.empty() && is_octal(rest_.front()); ++i)
      code_point = code_point * 8 + static_cast<unsigned>(take() - '0');
    append_utf8(text, code_point);
  }
  has_open_quote_ = true;
  return text;
}

char JaasTokens::take() {
  const char letter = rest_.front();
  rest_.remove_prefix(1);
  return letter;
}

}  // namespace muir::auth
