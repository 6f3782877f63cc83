#pragma once

#include <memory>

#include "server/cli/command_line/command_line.h"

namespace muir::server {

// `muir bench`: a load test for Muir or any other broker with Kafka's protocol; see docs/reference/performance.md.
class BenchCommand {
 public:
  // Adds the command to `program`, which outlives this.
  explicit BenchCommand(const Command& program);
  ~BenchCommand();

 private:
  // Returns the exit code: 1, with one line on stderr, if a response was wrong or the test could not run.
  int run() const;

  struct Options;
  std::unique_ptr<Options> options_;
  const Command command_;
};

}  // namespace muir::server
