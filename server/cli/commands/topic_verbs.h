#pragma once

#include "server/cli/commands/verbs.h"

namespace muir::server {

// Adds list, describe, create, delete and add-partitions to `muir topic`.
void add_topic_verbs(Verbs& verbs, const Command& topic);

// Adds describe, health and log-dirs to `muir cluster`.
void add_cluster_verbs(Verbs& verbs, const Command& cluster);

}  // namespace muir::server
