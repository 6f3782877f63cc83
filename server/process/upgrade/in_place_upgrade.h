#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "server/process/upgrade/program_files.h"
#include "server/process/upgrade/upgrade_state.h"

namespace muir::server {

// Replaces the program of a running broker, and keeps its process id and its sockets (docs/operate/upgrades.md, ADR
// 116). Owner: the main thread; outlives the Node.
class InPlaceUpgrade {
 public:
  // Blocks SIGUSR2, and reads the state of the previous program, if there was one.  Call it before any other thread
  // exists.
  ConfigResult<> open();

  // The sockets of the previous program.  Empty after an ordinary start.
  Handover& inherited() { return inherited_; }

  // Reports the outcome of the upgrade that has started this program, if any.  Call it when clients are served.
  void report_start();

  // Checks whether the program at this process's path can take over.  If so, returns where the node has to leave its
  // sockets when it stops.  Otherwise reports the reason and returns null.  Blocking.
  Handover* prepare(const std::vector<std::uint16_t>& ports);

  bool is_prepared() const { return static_cast<bool>(state_file_); }

  // Executes the new program, or this one again if that fails.  Call it after prepare(), when the Node is destroyed.
  // Returns an exit code if a stop signal is pending or neither program can be executed.
  int execute();

 private:
  ConfigResult<> read_state(const std::string& descriptor);
  ConfigResult<> check(const std::vector<std::uint16_t>& ports);
  std::string execute(const std::string& program);

  UpgradeState state_;  // For the next program.
  Handover inherited_;
  bool was_upgraded_ = false;
  ProgramFiles files_;
  std::string checked_file_;  // Identifies the file that prepare() has checked.
  OwnedFd state_file_;        // Created before the node stops, when a failure does no harm.
};

}  // namespace muir::server
