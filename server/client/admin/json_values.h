#pragma once

#include <cstdint>
#include <initializer_list>
#include <optional>
#include <string_view>
#include <vector>

#include <boost/json/array.hpp>
#include <boost/json/object.hpp>
#include <boost/json/value.hpp>

#include "server/client/connection/operation_result.h"

namespace muir::server::operations {

namespace json = boost::json;

// Returns a string in which U+FFFD replaces what is not UTF-8, or null.
json::value json_text(std::optional<std::string_view> text);

// Returns null for a negative number, which stands for "unknown" in Kafka's protocol.
json::value json_known(std::int64_t number);

json::value json_numbers(const std::vector<std::int32_t>& numbers);

// Sorts objects by the values of `keys`, which are integers, strings or null.  Null is first.
json::array sorted_by(json::array objects, std::initializer_list<std::string_view> keys);

// Appends the text of each error that `warnings` does not have yet, up to 20 warnings.
void add_warnings(boost::json::array& warnings, const std::vector<OperationError>& errors);

}  // namespace muir::server::operations
