#pragma once

#include <string_view>

namespace muir::server {

// A reversed link has this note until its copies match their new source.  Meanwhile a copy may lose all its records:
// the operator has confirmed that.  Without the note, a source that has none of them stops the copy.
inline constexpr std::string_view kAdoptedNote = "adopted";

}  // namespace muir::server
