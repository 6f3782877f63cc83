#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "server/admin/http/admin_role.h"
#include "server/config/files/config_error.h"
#include "server/config/listeners/ip_network.h"

namespace muir::server {

// The keys muir.admin.* that say where the admin listener is and who may use it.
struct AdminSettings {
  std::string host = "127.0.0.1";
  std::uint16_t port = 0;
  bool has_tls = false;
  std::string users_file;                       // Empty: no user has a password.
  std::map<std::string, AdminRole> principals;  // Client certificates with these principals are admitted.
  bool serves_only_metrics = false;             // And the health checks, because the listener is not protected.
  bool admits_tenants = false;
  std::string login_config;  // The file that says where Kafka users log in.  Empty: they are not admitted.
  std::vector<IpNetwork> reverse_proxies;  // They name the client in X-Forwarded-For.
  std::vector<IpNetwork> load_balancers;   // They name it in a header of the PROXY protocol.

  bool authenticates() const { return !users_file.empty() || !principals.empty() || !login_config.empty(); }
  bool admits_only_users_of_file() const { return principals.empty() && login_config.empty() && !admits_tenants; }
  bool is_on_loopback() const;

  // Returns nothing if there is no admin listener.  Fails if one that is not on loopback lacks TLS or authentication.
  static ConfigResult<std::optional<AdminSettings>> from(const ConfigMap& settings);
};

}  // namespace muir::server
