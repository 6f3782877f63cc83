#pragma once

#include <memory>
#include <optional>
#include <string>

#include "auth/tls/base/tls_error.h"
#include "auth/tls/base/tls_settings.h"
#include "auth/tls/tls_client.h"
#include "server/config/listeners/client_login.h"

namespace muir::server {

class ClientStores;

// How this process proves who it is when it connects to another node, and whom it trusts.
// Secret: never logged.
struct NodeSecuritySettings {
  bool has_tls = false;
  bool checks_host = true;  // False if ssl.endpoint.identification.algorithm is empty.
  auth::TlsSettings tls;
  std::optional<ClientLogin> login;
};

// The same with the stores loaded.  Only the stores can be replaced.  Used from every shard at once.
class NodeSecurity {
 public:
  // Reads the stores, so it blocks.
  static auth::TlsResult<std::shared_ptr<const NodeSecurity>> load(const NodeSecuritySettings& settings);

  // Returns one with which every connection fails, because the settings cannot be used.  Nodes that never connect to
  // others do not need them.
  static std::shared_ptr<const NodeSecurity> unusable(std::string why);

  // Returns one that shares the stores, and so the TLS sessions, of this one.
  std::shared_ptr<const NodeSecurity> with_login(std::optional<ClientLogin> login) const;

  const std::string& problem() const { return problem_; }  // Empty: it can be used.
  std::shared_ptr<const auth::TlsClient> tls() const;      // For a connection that begins now.  Null: in plaintext.
  const std::shared_ptr<ClientStores>& stores() const { return stores_; }  // Null: in plaintext.
  const std::optional<ClientLogin>& login() const { return login_; }

 private:
  std::string problem_;
  std::shared_ptr<ClientStores> stores_;
  std::optional<ClientLogin> login_;
};

}  // namespace muir::server
