#pragma once

#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "server/client/connection/client_error.h"

namespace re2 {
class RE2;
}  // namespace re2

namespace muir::server {

// A condition on one field of a JSON text, such as items[*].price>9.5 (docs/operate/messages.md).  It reads the text
// once, builds no tree, and does not validate the parts that it skips.
class FieldCondition {
 public:
  static constexpr std::size_t kStepsMax = 32;

  // With `ignores_case`, the letters of values match in either case.
  static ClientResult<FieldCondition> parse(std::string_view text, bool ignores_case);

  bool matches(std::string_view json) const { return search(json, 0); }
  bool has_value() const { return !comparison_.empty(); }
  bool has_bare_value() const { return has_value() && !is_quoted_; }

 private:
  bool read_step(std::string_view& text);
  bool search(std::string_view& json, std::size_t step, bool is_element = false) const;
  bool looks_into_array(std::size_t step) const;
  bool accepts(std::string_view token) const;

  std::vector<std::optional<std::string>> path_;  // Names or indexes.  A step without a value matches all.
  std::string comparison_;                        // Empty: the field exists.
  std::string value_;
  std::shared_ptr<const re2::RE2> value_in_any_case_;  // Only if ignoring case needs more than ASCII.
  bool is_quoted_ = false;                             // The value matches only strings.
  bool ignores_case_ = false;
};

// Conditions with "and" and "or" between them.  "and" binds more tightly.
class FieldExpression {
 public:
  static ClientResult<FieldExpression> parse(std::string_view text, bool ignores_case);

  bool matches(std::string_view json) const;
  bool has_only_comparisons() const;

 private:
  std::vector<std::vector<FieldCondition>> alternatives_;
};

// Replaces the escapes of JSON strings, such as \u00fc, by their characters.
std::string without_escapes(std::string_view text);

// Takes linear time, which string_view::find() does not promise.
bool contains_text(std::string_view text, std::string_view part);

}  // namespace muir::server
