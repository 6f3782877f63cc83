#pragma once

#include <memory>

#include "server/cli/command_line/command_line.h"

namespace muir::server {

// `muir produce`: writes each line of standard input to a topic as a record.
class ProduceCommand {
 public:
  explicit ProduceCommand(const Command& program);  // Adds itself to the commands of `program`.
  ~ProduceCommand();

 private:
  int run() const;  // Returns the exit code of the process.

  struct Options;
  std::unique_ptr<Options> options_;
  const Command command_;
};

}  // namespace muir::server
