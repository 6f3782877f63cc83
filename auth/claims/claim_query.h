#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <boost/json/value.hpp>

#include "wire/base/result.h"

namespace re2 {
class RE2;
}  // namespace re2

// Queries on the claims of a token, in a subset of the language of Jayway JsonPath 2.9, with that library's results.
// docs/secure/strimzi-oauth.md has the grammar.  A parsed query is immutable, and any thread may use it.
namespace muir::auth {

inline constexpr std::size_t kClaimQueryBytesMax = 16 * 1024;
inline constexpr int kClaimQueryDepthMax = 32;               // Nested parentheses, negations and filters.
inline constexpr std::size_t kClaimQueryPatternsMax = 64;    // Regular expressions.
inline constexpr std::size_t kClaimQueryStepsMax = 500'000;  // Values that one evaluation visits or compares.

struct ClaimFilter;

// For example `$.roles[?(@.app == 'kafka')].name`.
struct ClaimPath {
  struct Step {
    enum class Kind : std::uint8_t { name, index, wildcard, filter };

    Kind kind = Kind::name;
    std::string name{};
    std::int64_t index = 0;  // A negative one counts from the end.
    std::shared_ptr<const ClaimFilter> filter{};
  };

  std::vector<Step> steps;
  bool selects_many = false;  // It has a wildcard or a filter, so its value is an array.
  bool takes_length = false;  // It ends with .length().
};

// A path, or else a literal.
struct ClaimOperand {
  std::optional<ClaimPath> path;
  boost::json::value literal;
};

// For example `'kafka' in @.aud && @.level > 3`.
struct ClaimFilter {
  // clang-format off
  enum class Operator : std::uint8_t {
    all, any, negation,  // These apply to `parts`.
    exists, matches,     // These apply to `left`.
    equal, strictly_equal, less, less_or_equal, greater, greater_or_equal,
    in, contains, subset_of, any_of, none_of, size, empty,
  };
  // clang-format on

  Operator op = Operator::exists;
  std::vector<ClaimFilter> parts{};
  ClaimOperand left{};
  ClaimOperand right{};
  std::shared_ptr<const re2::RE2> pattern{};
};

// One path, or the arguments of `$.concat(...)`.
struct ClaimQuery {
  std::vector<ClaimOperand> operands;
  bool concatenates = false;
};

// Both fail with a phrase that names the position.  What Jayway would read in another way is an error.
BasicResult<ClaimFilter, std::string> parse_claim_filter(std::string_view text);
BasicResult<ClaimQuery, std::string> parse_claim_query(std::string_view text);

// Returns false also if the filter does not fit the types of the claims, and after kClaimQueryStepsMax.
bool satisfies(const boost::json::value& claims, const ClaimFilter& filter);

// Returns JSON's null if nothing is found.  Returns nothing if the query does not fit the types of the claims, and
// after kClaimQueryStepsMax.
std::optional<boost::json::value> select_claim(const boost::json::value& claims, const ClaimQuery& query);

}  // namespace muir::auth
