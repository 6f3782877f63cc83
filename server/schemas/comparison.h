#pragma once

#include "server/schemas/walk.h"

namespace muir::server {

// Collects why a reader's schema cannot read the records of a writer's.  One object limits the work for all versions of
// a subject.
class Comparison {
 public:
  static constexpr std::size_t kProblemsMax = 20;
  static constexpr FieldPath kTop{.levels_left = 4 * kSchemaDepthMax};  // References lead deeper than a text is nested.

  // Returns false.
  template <class... Arguments>
  bool fail(const FieldPath& path, fmt::format_string<const Arguments&...> format, const Arguments&... arguments) {
    if (trials == 0 && problems.size() < kProblemsMax)
      problems.push_back(path.describe(schema_message(format, fmt::make_format_args(arguments...))));
    return false;
  }

  // Returns the result of `attempt`, which adds no problems.
  bool succeeds(const auto& attempt) {
    ++trials;
    const bool result = attempt();
    --trials;
    return result;
  }

  std::string_view reader = "new", writer = "old";  // For messages.
  bool is_lenient = false;                          // JSON Schema: optional properties may always be added and removed.
  StepBudget budget{5'000'000};
  std::vector<std::string> problems;
  int trials = 0;
};

}  // namespace muir::server
