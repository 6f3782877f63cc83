#pragma once

#include <string>
#include <vector>

#include "server/cli/command_line/command_line.h"
#include "server/client/connection/operation_result.h"
#include "server/config/files/config_error.h"

namespace muir::server {

// The options of `muir link` that become the settings of a link.
struct LinkSourceOptions {
  std::string source;
  std::string source_config;
  std::string tenant;
  std::string moved_tenant;
  bool has_all_tenants = false;
  std::vector<std::string> assignments;

  void add_to(const Command& command);
  void add_tenants_to(const Command& command);

  // Reads the client file and its PEM files, and prints warnings about them.  The result has secrets.
  operations::OperationResult<ConfigMap> settings() const;
};

}  // namespace muir::server
