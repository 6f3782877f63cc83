#pragma once

#include <optional>
#include <string>

#include "server/cli/target/cluster_options.h"

namespace muir::server {

// The arguments of `muir acl explain`.
struct ExplainArguments {
  ClusterOptions cluster;
  bool is_json = false;
  std::string principal;  // User:alice
  std::string operation;  // Read, READ
  std::string resource;   // topic:orders, cluster
  std::string host = "*";
  std::optional<std::string> config_file;  // A server.properties with super.users.
};

// Reads the ACLs of a running broker and prints whether they allow the operation, which ACL decides, and why the other
// ACLs of the same resource do not apply.  Returns the exit code: 0 allowed, 1 denied, 2 if it could not find out.
int explain_acl(const ExplainArguments& arguments);

}  // namespace muir::server
