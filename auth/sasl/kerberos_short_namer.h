#pragma once

#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "auth/principal/replacement.h"
#include "wire/base/result.h"

namespace muir::auth {

// sasl.kerberos.principal.to.local.rules: which user a Kerberos principal is.  `DEFAULT` takes the primary of a
// principal of the default realm; `RULE:[n:format](regex)s/pattern/replacement/g/L` makes a text of a principal with n
// parts (of $0, the realm, $1 and $2), which must match the regex as a whole, rewrites it, and turns it into lower or
// upper case.  The first rule that applies decides.  Patterns are matched in linear time (ADR 081).
class KerberosShortNamer {
 public:
  // Fails with a sentence on a rule that could never work.
  static BasicResult<KerberosShortNamer, std::string> parse(const std::vector<std::string>& rules,
                                                            std::string default_realm);

  // None when no rule applies, or the one that does makes no simple name: then nobody is let in.
  std::optional<std::string> user_of(std::string_view principal) const;

 private:
  struct Rule {
    // `parts`: the realm, the primary, and the instance if there is one.
    std::optional<std::string> apply(const std::vector<std::string>& parts, const std::string& default_realm) const;

    bool is_default = false;
    std::size_t components = 0;
    std::string format;
    std::shared_ptr<const re2::RE2> match;  // Null: every principal with so many components.
    std::shared_ptr<const re2::RE2> from;   // Null: nothing is rewritten.
    std::string to;
    Occurrences occurrences = Occurrences::first;
    Case letters = Case::as_is;
  };

  KerberosShortNamer() = default;
  static BasicResult<Rule, std::string> parse_rule(const std::string& text);
  std::string default_realm_;
  std::vector<Rule> rules_;
};

}  // namespace muir::auth
