#pragma once

#include <algorithm>
#include <variant>

#include "storage/raft/action.h"

namespace muir::storage {

// Returns whether the event that caused these actions has changed the replica's state.  If a rejection has not, the
// same request is due again, and has to wait for the retry backoff.
inline bool has_changed_state(const Actions& actions) {
  return !std::ranges::all_of(actions,
                              [](const Action& action) { return std::holds_alternative<ReportViolation>(action); });
}

}  // namespace muir::storage
