#pragma once

#include <cstdint>

#include <fmt/core.h>

#include "server/schemas/payload_schema.h"

namespace muir::server {

// Formats a message, and cuts it: its arguments are texts of users.
std::string schema_message(fmt::string_view format, fmt::format_args arguments);

template <class... Arguments>
[[noreturn]] void reject_schema(fmt::format_string<const Arguments&...> format, const Arguments&... arguments) {
  throw SchemaError{schema_message(format, fmt::make_format_args(arguments...))};
}

// Keeps the first flaw of a schema.
template <class... Arguments>
void note_flaw(std::string& flaw, fmt::format_string<const Arguments&...> format, const Arguments&... arguments) {
  if (flaw.empty()) flaw = schema_message(format, fmt::make_format_args(arguments...));
}

// Returns whether `name` consists of ASCII letters, digits and underscores, and does not begin with a digit.
bool is_identifier(std::string_view name);

// The place of a recursive function in a value or a schema.  It refers to the places of its callers.
struct FieldPath {
  // Throws if the result is too deep.  Without a name, only the depth grows.
  FieldPath operator/(std::string_view step) const {
    if (levels_left == 0) reject_schema("it is nested too deeply");
    return {this, step, levels_left - 1};
  }

  // Returns `what` after the path, such as "customer.age: ".
  std::string describe(std::string_view what) const;

  template <class... Arguments>
  [[noreturn]] void reject(fmt::format_string<const Arguments&...> format, const Arguments&... arguments) const {
    throw SchemaError{describe(schema_message(format, fmt::make_format_args(arguments...)))};
  }

  const FieldPath* parent = nullptr;
  std::string_view name;
  int levels_left = kSchemaDepthMax;
};

// Limits work that can grow faster than its input.  A step takes some tens of nanoseconds.
struct StepBudget {
  static StepBudget for_payload(std::size_t bytes) { return {10'000 + 50 * bytes}; }

  void spend(std::size_t steps = 1) {
    if (steps > left) reject_schema("it is too complex: the check exceeds its limit of steps");
    left -= steps;
  }

  std::size_t left = 0;
};

}  // namespace muir::server
