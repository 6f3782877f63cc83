#pragma once

#include <compare>
#include <optional>
#include <string>
#include <string_view>

#include <boost/json/value.hpp>

// How the Java libraries behind Strimzi's handlers convert and compare JSON values.
namespace muir::auth {

// Returns nothing unless `text` is a JSON object.
std::optional<boost::json::value> parse_claims(std::string_view text);

// Returns a string itself, an empty text for an array or object, and the JSON of any other value.
std::string claim_text(const boost::json::value& value);

// Returns the value of a number, or of a string that spells one.
std::optional<long double> claim_number(const boost::json::value& value);

// If one is a string and the other a number, `right` is converted to the type of `left`.
bool are_equal_claims(const boost::json::value& left, const boost::json::value& right);

// Only two numbers or two strings have an order.
std::partial_ordering compare_claims(const boost::json::value& left, const boost::json::value& right);

// Resolves the backslash escapes of a string literal.  Returns nothing for an invalid \u.
std::optional<std::string> unescape_claim(std::string_view text);

}  // namespace muir::auth
