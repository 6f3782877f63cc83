#pragma once

#include <memory>

#include "server/cli/command_line/command_line.h"
#include "server/client/connection/client_error.h"

namespace muir::server {

// `muir tenant`: creates, changes, describes and deletes the virtual clusters of a broker.
class TenantCommand {
 public:
  explicit TenantCommand(const Command& program);  // Adds itself to the commands of `program`.
  ~TenantCommand();

  // For verbs that are defined elsewhere.
  const Command& command() const { return command_; }

 private:
  struct Options;
  using Action = ClientResult<> (Options::*)() const;

  Command add_verb(const std::string& name, const std::string& description, Action action);
  int run(Action action) const;  // Returns the exit code of the process.

  std::unique_ptr<Options> options_;
  const Command command_;
};

}  // namespace muir::server
