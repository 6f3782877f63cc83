#pragma once

#include "server/cli/command_line/command_line.h"

namespace muir::server {

class Verbs;

// `muir cluster wait`: docs/reference/command-line.md.
void add_wait_verb(Verbs& verbs, const Command& cluster);

// `muir cluster balance`: docs/operate/balancing.md.
void add_balance_verb(Verbs& verbs, const Command& cluster);

// `muir cluster remove-broker`: docs/operate/balancing.md.
void add_remove_broker_verb(Verbs& verbs, const Command& cluster);

// `muir cluster verify`: docs/operate/recovery.md.
void add_verify_verb(Verbs& verbs, const Command& cluster);

// `muir doctor`: docs/reference/command-line.md.
void add_doctor_verb(Verbs& verbs, const Command& program);

}  // namespace muir::server
