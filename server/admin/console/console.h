#pragma once

#include <cstdint>
#include <memory>
#include <string>

#include "auth/acl/authorizer.h"
#include "server/admin/http/http_message.h"
#include "server/config/files/config_error.h"

namespace muir::server {

class NodeSecurity;
class RequestGate;
class SchemaRegistry;
struct Detour;

struct ConsoleSettings {
  std::int32_t node_id = -1;
  std::string version = {};  // The version of Muir.  It and the commit are empty for a tenant.
  std::string commit = {};
  std::string cluster_name = {};  // muir.admin.console.name.  Empty for a tenant.
  bool is_writable = false;
  std::string bootstrap_servers;                 // Empty if the console has nothing to connect to.
  std::shared_ptr<const NodeSecurity> security;  // Null: in plaintext, without a login.

  // The node's own authorizer explains ACLs if the console is connected to the cluster with this id.
  std::string cluster_id;
  auth::Authorizer authorizer;

  // Both are null for a tenant, which must not read the operator's schemas, and has a gate for all its requests.
  std::shared_ptr<SchemaRegistry> registry = {};
  std::shared_ptr<RequestGate> search_gate = {};

  // Called after a response with records of a topic.  May be empty.
  std::function<void(const HttpRequest&, const std::string& topic)> on_read = {};

  // Only for a request of a tenant's user:
  std::string tenant = {};
  std::shared_ptr<const Detour> detour = {};

  // Takes `bootstrap_servers` and `security` from a file with Kafka's client settings.  Blocks.
  ConfigResult<> read_client_file(const std::string& file);
};

// Returns the handler of the console's files and of /api/v1 (docs/operate/console.md).  The console is a Kafka client:
// it opens connections for each HTTP request, and keeps no state between requests.
HttpHandler console_handler(ConsoleSettings settings);

}  // namespace muir::server
