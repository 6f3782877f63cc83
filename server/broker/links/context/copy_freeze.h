#pragma once

#include <string>

#include "server/metadata/links/link_record.h"

namespace muir::server {

// The note with which a switch stops the copying before its commit.  Its value is the phase_version of the hold, so it
// has no effect after a cancellation.
inline constexpr const char* kFrozenNote = "frozen";

inline bool may_change_copies(const LinkRecord& link) {
  const auto frozen = link.notes.find(kFrozenNote);
  return is_copying_in(link.phase) &&
         (frozen == link.notes.end() || frozen->second != std::to_string(link.phase_version));
}

}  // namespace muir::server
