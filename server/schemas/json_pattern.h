#pragma once

#include <memory>
#include <optional>

#include "server/schemas/walk.h"

namespace re2 {
class RE2;
}

namespace muir::server {

// A regular expression of a JSON Schema, in the dialect of JavaScript.  It views its text.  Immutable.
class JsonPattern {
 public:
  static constexpr std::size_t kUsualBytes = 128 << 10, kLargeBytes = 2 << 20;

  JsonPattern(std::string_view source, bool may_be_large);

  // Returns nothing if it cannot be checked, for example because it looks ahead.
  std::optional<bool> matches(std::string_view subject, StepBudget& budget) const;

  bool can_be_checked() const { return compiled_ != nullptr; }
  std::size_t steps_for(std::size_t subject_bytes) const;

  const std::string_view text;
  std::string error;  // Empty if it is valid in some dialect.
  std::size_t memory_bytes = kUsualBytes;

 private:
  std::shared_ptr<const re2::RE2> compiled_;
  std::size_t width_ = 0;  // About how many of its instructions may run for one byte.
  std::size_t letters_min_ = 0, letters_max_ = SIZE_MAX;
};

// Returns the number of code points in UTF-8.
std::size_t count_letters(std::string_view text);

}  // namespace muir::server
