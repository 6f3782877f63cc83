#pragma once

#include <map>
#include <string>
#include <string_view>

#include "server/proxy/access/rule_scope.h"

namespace muir::server {

// Maps each reason why a rule, or a part of it, has no effect to whether a denial is lost by that.
using RuleFlaws = std::map<std::string, bool>;

// Returns the flaws of a key that read_access_rules() has accepted.  They never contain a password.
RuleFlaws flaws_of_rule(std::string_view key, std::string_view value, const RuleScope& scope);

// Returns why no client is likely to have a principal such as `User:alice`, by its text alone, or an empty text.  With
// `is_literal`, a * is meant as a part of the name.
std::string_view flaw_of_written_principal(std::string_view principal, bool is_literal);

// Returns whether an ACL rule that is not in force would deny something that the rules of `scope` do not deny.
bool loses_denial(std::string_view rule, const RuleScope& scope);

// Returns whether a text begins with the word `deny`.
bool is_deny_rule(std::string_view rule);

}  // namespace muir::server
