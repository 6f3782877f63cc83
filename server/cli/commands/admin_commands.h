#pragma once

#include <memory>

#include "server/cli/command_line/command_line.h"

namespace muir::server {

class Verbs;

// `muir topic`, `group`, `user`, `quota` and `cluster`, and the verbs of `muir config` and `muir acl` that manage a
// running cluster.
class AdminCommands {
 public:
  // Adds itself to the commands of `program`, `config` and `acl`.  `config_options` is the group of options that `muir
  // config` requires without a verb.
  AdminCommands(const Command& program, const Command& config, const Command& config_options, const Command& acl);
  ~AdminCommands();

  // For verbs that are defined elsewhere.
  const Command& cluster() const { return cluster_; }
  Verbs& verbs() const { return *verbs_; }

 private:
  std::unique_ptr<Verbs> verbs_;
  const Command cluster_;
};

}  // namespace muir::server
