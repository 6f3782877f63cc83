#pragma once

#include <cstdint>
#include <string>

#include "server/config/files/config_error.h"
#include "server/net/handover.h"

namespace muir::server {

// What a broker passes to the program that replaces it (server/process/upgrade/upgrade-state.md).
struct UpgradeState {
  // The version that this program writes and reads.  A later program must still read it.
  static constexpr std::int32_t kVersion = 1;

  OwnedBytes encode() const;

  // Takes ownership of the descriptors that `bytes` names.  Fails if the bytes are malformed or of another version, or
  // if a descriptor is not open.
  static ConfigResult<UpgradeState> decode(ByteView bytes);

  // Lets the descriptors stay open during exec.  decode() reverts this.
  void keep_open_on_exec() const;

  std::string program;  // The path at which the broker looks for its next program.
  std::string failure;  // Why the old program runs again instead of the new one; empty after a success.
  OwnedFd reports;      // See upgrade_reports.h.  May be absent.
  Handover handover;
};

}  // namespace muir::server
