#pragma once

#include "server/process/migration/findings.h"
#include "server/process/migration/settings_check.h"

namespace muir::server::migration {

// Opens the key stores, trust stores and keytabs as the start does, and checks the addresses of the listeners without
// binding them.  `needs_others`: the node is not the only voter of the metadata quorum.
void check_listeners(const UsableSettings& settings, bool needs_others, Findings& findings);

}  // namespace muir::server::migration
