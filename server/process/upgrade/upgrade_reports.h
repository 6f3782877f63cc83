#pragma once

#include <chrono>
#include <cstdint>
#include <string>
#include <string_view>

#include "server/config/files/config_error.h"
#include "wire/base/owned_fd.h"

// A broker reports on its upgrades in a file in memory, one line for each event.  `muir upgrade` finds the file in
// /proc/PID/fd.  Only a broker that handles SIGUSR2 has it, so no other process gets that signal.
namespace muir::server {

enum class UpgradeEvent { began, succeeded, failed };

// Creates the file.  Returns none if the system refuses.
OwnedFd create_upgrade_reports();

// Appends a line.  Control characters in `text` become spaces.
void report_upgrade(const OwnedFd& reports, UpgradeEvent event, std::string_view text = {});

// Sends SIGUSR2 to the broker `pid`, and returns its report of the upgrade.  Blocks up to `timeout`.  The error is a
// sentence for the operator.
ConfigResult<std::string> request_upgrade(std::int32_t pid, std::chrono::seconds timeout);

}  // namespace muir::server
