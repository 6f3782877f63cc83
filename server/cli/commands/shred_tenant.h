#pragma once

#include <string>

#include "server/cli/command_line/command_line.h"
#include "server/process/start/configuration_file.h"

namespace muir::server {

// `muir tenant shred`: deletes the encryption key of a tenant on this machine, makes a running broker drop it, and
// checks that none of the tenant's segments can be read.
class ShredCommand {
 public:
  explicit ShredCommand(const Command& tenant);
  ShredCommand(const ShredCommand&) = delete;
  ShredCommand& operator=(const ShredCommand&) = delete;

 private:
  // Returns the exit code.
  int run() const;

  Command command_;
  std::string tenant_;
  ConfigurationSource source_;
  bool is_confirmed_ = false;
};

}  // namespace muir::server
