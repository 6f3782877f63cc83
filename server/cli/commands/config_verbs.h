#pragma once

#include "server/cli/commands/verbs.h"

namespace muir::server {

// Adds describe, set and delete to `muir config`.  They exclude the group `own_options` of that command.
void add_config_verbs(Verbs& verbs, const Command& config, const Command& own_options);

// Adds list, set and delete to `muir quota`.
void add_quota_verbs(Verbs& verbs, const Command& quota);

// Shows the result of list_quotas().
void show_quotas(const boost::json::value& result, Report& report);

}  // namespace muir::server
