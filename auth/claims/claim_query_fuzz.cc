#include <cstddef>
#include <cstdint>
#include <iterator>
#include <string>

#include "auth/claims/claim_rules.h"
#include "auth/claims/claim_values.h"
#include "wire/base/check.h"

namespace {

// A byte above 127 stands for one of these, so that a short run reaches the whole grammar.
constexpr std::string_view kFragments[] = {"@.sub",
                                           "@.aud",
                                           "@.exp",
                                           "@.roles",
                                           "$.roles",
                                           "[*]",
                                           "[-1]",
                                           "[?(@.a)]",
                                           "[?(",
                                           ")]",
                                           ".length()",
                                           " == ",
                                           " !== ",
                                           " <= ",
                                           " in ",
                                           " nin ",
                                           " anyof ",
                                           " subsetof ",
                                           " contains ",
                                           " size ",
                                           " empty ",
                                           " =~ /a.*/i",
                                           " && ",
                                           " || ",
                                           "'a'",
                                           "['a',1]",
                                           "true",
                                           "null",
                                           "$.concat(",
                                           "\\u00e9",
                                           "\n{\"exp\":9,\"sub\":",
                                           ",\"aud\":"};

std::string expand(std::string_view bytes) {
  std::string text;
  for (const char& c : bytes) {
    const auto code = static_cast<unsigned char>(c);
    text += code < 128 || code == 255 ? std::string_view(&c, 1) : kFragments[code % std::size(kFragments)];
  }
  return text;
}

}  // namespace

// The first line is a filter or a query, and the rest may be claims.
extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace muir::auth;
  static const auto usual =
      parse_claims(R"({"active":true,"exp":9,"sub":"a","aud":["a",1.5,null,"'\\n'"],"roles":[{"a":[]},{"a":"b"},7]})");
  const std::string text = expand({reinterpret_cast<const char*>(data), size});
  const std::string line = text.substr(0, text.find('\n'));
  const auto claims = parse_claims(text.substr(line.size())).value_or(*usual);
  ClaimRules rules;
  rules.needs_bearer_type = false;
  if (const auto filter = parse_claim_filter(line)) {
    rules.custom_check = *filter;
    const auto negation = parse_claim_filter("!(" + line + ")");
    CHECK(!negation || !satisfies(claims, *filter) || !satisfies(claims, *negation));
  }
  if (const auto query = parse_claim_query(line)) rules.groups = rules.user.query = *query;
  for (const auto& verdict : {judge_jwt_claims(claims, rules, 1), judge_introspection(claims, &*usual, rules, 1)})
    CHECK(!verdict || (!verdict->principal_name.empty() && verdict->expires_at_ms > 0));
  return 0;
}
