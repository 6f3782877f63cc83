#pragma once

#include "server/cli/commands/verbs.h"

namespace muir::server {

// Adds list, add and remove to `muir acl`.
void add_acl_verbs(Verbs& verbs, const Command& acl);

// Adds list, set and delete to `muir user`.
void add_user_verbs(Verbs& verbs, const Command& user);

}  // namespace muir::server
