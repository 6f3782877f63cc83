#pragma once

#include "server/cli/commands/verbs.h"

namespace muir::server {

// Adds the verbs that protect topics and undo deletions.
void add_deletion_verbs(Verbs& verbs, const Command& topic);

// Parses a time such as 90s, 30m, 12h or 7d into milliseconds.
std::optional<std::int64_t> parse_period(std::string_view text);

}  // namespace muir::server
