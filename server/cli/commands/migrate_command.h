#pragma once

#include <optional>
#include <string>
#include <vector>

#include "server/cli/command_line/command_line.h"
#include "server/cli/target/cluster_options.h"

namespace muir::server {

// `muir migrate check`: docs/start/migrate-check.md.
class MigrateCommand {
 public:
  explicit MigrateCommand(const Command& program);
  MigrateCommand(const MigrateCommand&) = delete;

 private:
  // Returns the exit code: 0 if the node would start, 1 if not, 2 for a wrong argument.
  int run() const;

  int reject(const std::string& why) const;

  Command command_;
  std::optional<std::string> file_;
  std::optional<std::string> env_config_;
  std::vector<std::string> overrides_;
  ClusterOptions cluster_;
  bool is_json_ = false;
};

}  // namespace muir::server
