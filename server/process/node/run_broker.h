#pragma once

#include <functional>

#include "server/process/start/configuration_file.h"

namespace muir::server {

class Node;

struct BrokerArguments {
  ConfigurationSource source;
  bool format_if_needed = false;                // Implied by the embedded default.
  std::optional<std::string> check_upgrade;     // If set, no broker starts: see upgrade_check.h.
  std::function<void(const Node&)> on_created;  // Optional.  Lets a caller observe the node from before its start.
};

// `muir broker [FILE] [--env-config IMAGE] [--override key=value ...] [--format-if-needed]`: reads the configuration,
// starts a broker, and stops it on SIGTERM, SIGINT or SIGHUP.  SIGUSR2 upgrades it in place.  Returns the exit code: 0
// after a clean stop, 1 if it could not start or continue, with the reason in one line on stderr.
int run_broker(const BrokerArguments& arguments);

struct UpgradeArguments {
  std::int32_t pid = 0;
  std::int32_t timeout_seconds = 300;
};

// `muir upgrade --pid PID`: makes a broker upgrade itself in place, and prints the outcome.  Returns the exit code.
int run_upgrade(const UpgradeArguments& arguments);

// `muir config --protected`: prints every key that prevents a start because this version does not support it, with a
// value that does so, as `key<TAB>value` lines.
int list_protected_keys();

}  // namespace muir::server
