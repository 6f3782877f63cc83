#pragma once

#include <string_view>

namespace muir::server {

// A link has this note after a reversal or `resume --accept-loss`, until its copies match the source.  Meanwhile a copy
// may lose all its records: the operator has confirmed that.
inline constexpr std::string_view kAdoptedNote = "adopted";

// This note changes with each `resume --accept-loss`, so that the groups and transactions are read anew.
inline constexpr std::string_view kAcceptedLossNote = "accepted-loss";

inline constexpr std::string_view kLossRemedy =
    "Fail over, or run `muir link resume --accept-loss` to discard here what the source has lost.";

// A link has this note once it has read all topics, groups and transactions of its source.
inline constexpr std::string_view kReadOnceNote = "read-once";

}  // namespace muir::server
