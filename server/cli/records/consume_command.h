#pragma once

#include <memory>

#include "server/cli/command_line/command_line.h"

namespace muir::server {

// `muir consume`: prints the records of a topic.
class ConsumeCommand {
 public:
  explicit ConsumeCommand(const Command& program);  // Adds itself to the commands of `program`.
  ~ConsumeCommand();

 private:
  int run() const;  // Returns the exit code of the process.

  struct Options;
  std::unique_ptr<Options> options_;
  const Command command_;
};

}  // namespace muir::server
