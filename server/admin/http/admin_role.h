#pragma once

#include <array>
#include <cstdint>
#include <string_view>

namespace muir::server {

// The permissions of a user of the admin listener (ADR 128).
enum class AdminRole : std::uint8_t {
  metrics,  // Reads /metrics.
  billing,  // Reads the names and the usage of tenants.
  viewer,   // Reads /metrics, and uses all routes that only read.
  admin,    // Also makes changes, if the console is writable.
  kafka,    // A Kafka user of the cluster or of a tenant.  Its ACLs decide.
};

constexpr std::string_view role_name(AdminRole role) {
  constexpr std::array<std::string_view, 5> kNames{"metrics", "billing", "viewer", "admin", "kafka"};
  return kNames[static_cast<std::size_t>(role)];
}

}  // namespace muir::server
