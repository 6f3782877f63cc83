#include "server/proxy/access/rule_words.h"

namespace muir::server {

ConfigResult<std::vector<RuleWord>> split_rule(std::string_view rule) {
  std::vector<RuleWord> words;
  bool is_in_word = false, is_in_quotes = false;
  for (std::size_t i = 0; i < rule.size(); ++i) {
    const char c = rule[i];
    if (!is_in_quotes && static_cast<unsigned char>(c) <= ' ') {
      is_in_word = false;
      continue;
    }
    if (!is_in_word) words.emplace_back();
    is_in_word = true;
    const bool is_doubled_quote = is_in_quotes && rule.substr(i).starts_with("\"\"");
    if (c == '"' && !is_doubled_quote) {
      is_in_quotes = !is_in_quotes;
      continue;
    }
    if (is_doubled_quote) ++i;
    words.back().text += c;
    words.back().ends_in_quotes = is_in_quotes;
  }
  if (is_in_quotes) return invalid_config("a double quote is not closed");
  return words;
}

}  // namespace muir::server
