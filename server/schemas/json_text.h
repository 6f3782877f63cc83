#pragma once

#include <optional>

#include <boost/json/value.hpp>

#include "server/schemas/walk.h"

namespace muir::server {

// Parses JSON within the limits of this folder.  Unlike boost::json::parse, it rounds numbers correctly.  Throws.
boost::json::value read_json_text(std::string_view text, const boost::json::storage_ptr& memory = {},
                                  bool allows_comments = false);

// The same for a record.  JavaScript and Python write half of a letter in UTF-16 as an escape, which is read as U+FFFD.
boost::json::value read_json_record(std::string_view text, const boost::json::storage_ptr& memory = {});

enum class JsonOrder {
  as_given,
  sorted,
  comparable,  // Sorted, and 1.0 is 1: equal values have equal texts.
};
std::string print_json(const boost::json::value& value, JsonOrder order = JsonOrder::as_given);

// Removes the spaces between the tokens of valid JSON.
std::string without_json_spaces(std::string_view text);

// Also spells its strings with the fewest escapes, as Confluent's registry does.  Numbers keep their digits.
std::string canonical_json(std::string_view text);

// Returns a number, or one in a string, such as "NaN".  Integers of 64 bits stay exact.
std::optional<long double> json_number(const boost::json::value& value);

// Returns the integer as its 64 bits in two's complement, or nothing if it is not in [min, max].
std::optional<std::uint64_t> json_integer(const boost::json::value& value, std::int64_t min, std::uint64_t max);

}  // namespace muir::server
