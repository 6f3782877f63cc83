#pragma once

#include <memory>
#include <utility>
#include <vector>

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

  // Returns whether one of its own verbs was chosen.
  bool was_chosen() const;
  int run() const;  // Returns the exit code of the process.

 private:
  struct Options;
  using Action = ClientResult<> (Options::*)() const;

  Command add_verb(const std::string& name, const std::string& description, Action action);

  std::unique_ptr<Options> options_;
  const Command command_;
  std::vector<std::pair<Command, Action>> verbs_;
};

}  // namespace muir::server
