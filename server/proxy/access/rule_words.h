#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "server/config/files/config_error.h"

namespace muir::server {

// One word of an ACL or a quota in a configuration file, without its quotes.
struct RuleWord {
  std::string text;
  bool ends_in_quotes = false;  // Its last character stands in quotes, and has no special meaning.
};

// Splits a rule at white space outside of double quotes.  Two quotes within quotes stand for one.
ConfigResult<std::vector<RuleWord>> split_rule(std::string_view rule);

}  // namespace muir::server
